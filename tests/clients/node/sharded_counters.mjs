// Counts with the cluster clients of ioredis and node-redis, for
// tests/cluster/shard_clients_test.py.
//
// usage: node sharded_counters.mjs PORT ...
// Each line of its input names a client, which adds one to its 200 counters; their sum is printed.
// If "patiently" follows the name, it first waits until every counter can be read.
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { Cluster } from 'ioredis';
import { createCluster } from 'redis';

const ports = process.argv.slice(2).map(Number);
const clients = {
  ioredis: new Cluster(ports.map((port) => ({ host: '127.0.0.1', port }))),
  nodeRedis: createCluster({ RESP: 3, rootNodes: ports.map((port) => ({ url: `redis://127.0.0.1:${port}` })) }),
};
for (const client of Object.values(clients)) client.on('error', () => {});
await clients.nodeRedis.connect();

function onAllCounters(name, command) {
  return Promise.all(Array.from({ length: 200 }, (_, i) => clients[name][command](`${name}:${i}`)));
}

for await (const line of createInterface({ input: process.stdin })) {
  const [name, how] = line.split(' ');
  while (how === 'patiently' && !(await onAllCounters(name, 'get').catch(() => null))) await sleep(100);
  console.log((await onAllCounters(name, 'incr')).reduce((sum, count) => sum + count));
}
process.exit(0);
