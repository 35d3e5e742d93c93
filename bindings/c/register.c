// The smallest plug-in: node 0 keeps the registers on its disk, and the others reject requests.
// With -DREPLY_EARLY it has a bug, and replies before the disk has a write.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <synchrodb_node.h>

static const sdb_host* host;

struct node {
  uint32_t index;
};

static void* start(const sdb_host* given, uint32_t index, uint32_t nodes) {
  (void)nodes;
  host = given;
  struct node* node = malloc(sizeof *node);
  node->index = index;
  if (index == 0) host->become("primary", 0);
  return node;
}

static void on_request(void* self, const sdb_request* request) {
  const struct node* node = self;
  if (node->index != 0) {
    host->reply(request->id, SDB_REJECTED, 0);
    return;
  }
  char name[16];
  snprintf(name, sizeof name, "k%u", (unsigned)request->key);
  int64_t value = 0;
  const void* stored = host->load(name, NULL);
  if (stored != NULL) memcpy(&value, stored, sizeof value);

  const int mismatch = request->operation == SDB_CAS && value != request->expected;
  if (request->operation != SDB_READ && !mismatch) {
    host->persist(name, &request->value, sizeof request->value);
#ifndef REPLY_EARLY
    host->sync();
#endif
    host->emit("wrote", name);
  }
  host->reply(request->id, mismatch ? SDB_MISMATCH : SDB_OK, value);
}

const sdb_protocol* sdb_plugin(void) {
  static const char* const roles[] = {"standby", "primary", NULL};
  static const char* const events[] = {"wrote", NULL};
  static const sdb_protocol protocol = {
      .version = SDB_NODE_VERSION,
      .roles = roles,
      .events = events,
      .start = start,
      .stop = free,
      .on_request = on_request,
  };
  return &protocol;
}
