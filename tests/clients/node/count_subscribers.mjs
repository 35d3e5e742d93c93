// Adds up what all nodes say through the cluster client of ioredis, as Socket.IO's adapter does,
// for tests/cluster/subscribers_test.py.
//
// usage: node count_subscribers.mjs PORT CHANNEL CLIENT-NAME
// Prints the subscribers of the channel, and the connections with that name.
import { once } from 'node:events';
import { Cluster } from 'ioredis';

const [port, channel, name] = process.argv.slice(2);
const cluster = new Cluster([{ host: '127.0.0.1', port: Number(port) }]);
await once(cluster, 'ready');

async function sum(count) {
  return (await Promise.all(cluster.nodes().map(count))).reduce((all, one) => all + one);
}

console.log(
  await sum(async (node) => (await node.pubsub('NUMSUB', channel))[1]),
  await sum(async (node) => (await node.client('LIST')).split(` name=${name} `).length - 1),
);
process.exit(0);
