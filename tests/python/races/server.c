// A counter and a register behind a protocol of lines, with a thread for each connection.
// Usage: server PORT DEFECT, where the defect is none, lost-update or check-then-act.
#include <netinet/in.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const char* defect;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static long count;
static char value[64] = "-";

__attribute__((noinline)) static long add(long amount) {
  if (strcmp(defect, "lost-update") == 0) return count += amount;
  return __atomic_add_fetch(&count, amount, __ATOMIC_SEQ_CST);
}

__attribute__((noinline)) static int swap(const char* expected, const char* next) {
  pthread_mutex_lock(&lock);
  const int matches = strcmp(value, expected) == 0;
  if (strcmp(defect, "check-then-act") == 0) {
    pthread_mutex_unlock(&lock);
    pthread_mutex_lock(&lock);
  }
  if (matches) strcpy(value, next);
  pthread_mutex_unlock(&lock);
  return matches;
}

static void* serve(void* connection) {
  FILE* requests = connection;
  char verb[64], first[64], second[64], reply[64];
  while (fscanf(requests, "%63s %63s %63s", verb, first, second) == 3) {
    if (strcmp(verb, "add") == 0) sprintf(reply, "%ld", add(atol(first)));
    if (strcmp(verb, "count") == 0) sprintf(reply, "%ld", __atomic_load_n(&count, __ATOMIC_SEQ_CST));
    if (strcmp(verb, "swap") == 0) sprintf(reply, "%d", swap(first, second));
    pthread_mutex_lock(&lock);
    if (strcmp(verb, "value") == 0) strcpy(reply, value);
    pthread_mutex_unlock(&lock);
    dprintf(fileno(requests), "%s\n", reply);
  }
  fclose(requests);
  return NULL;
}

int main(int, char** arguments) {
  defect = arguments[2];
  const struct sockaddr_in address = {AF_INET, htons(atoi(arguments[1]))};
  const int listener = socket(AF_INET, SOCK_STREAM, 0);
  if (bind(listener, (const struct sockaddr*)&address, sizeof address) || listen(listener, 64))
    return 1;
  for (pthread_t thread;; pthread_detach(thread))
    pthread_create(&thread, NULL, serve, fdopen(accept(listener, NULL, NULL), "r"));
}
