// What npm's applications of Redis do, unchanged, while the leader is killed.
import {Queue, QueueEvents, Worker} from 'bullmq';
import {RedisStore} from 'connect-redis';
import Redis from 'ioredis';
import {RateLimiterRedis} from 'rate-limiter-flexible';
import {createClient} from 'redis';
import Redlock from 'redlock';

import {assert, check, cluster, finish, ports, sleep} from './harness.mjs';

function connect(defer, node) {
  const client = new Redis(ports[node], '127.0.0.1', {retryStrategy: () => 50, maxRetriesPerRequest: null});
  client.on('error', () => {});  // it connects again by itself
  defer(() => client.disconnect());
  return client;
}

await check('BullMQ: jobs are queued, run and retried', async () => {
  const leader = await cluster.leader();
  const others = ports.filter((_, node) => node !== leader);
  const connection = (port) => ({port, host: '127.0.0.1', maxRetriesPerRequest: null, retryStrategy: () => 50});
  const queue = new Queue('jobs', {connection: connection(others[0])});
  const events = new QueueEvents('jobs', {connection: connection(others[1])});
  const results = new Map();
  const done = new Promise((resolve) => {
    events.on('completed', ({jobId, returnvalue}) => {
      results.set(jobId, Number(returnvalue));
      if (results.size === 100) resolve();
    });
  });
  await events.waitUntilReady();
  const work = async (job) => {
    if (job.data.fails && job.attemptsMade === 0) throw new Error('once');
    return 2 * job.data.n;
  };
  const workers = others.map((port) => new Worker('jobs', work, {connection: connection(port), concurrency: 4}));
  for (const one of [queue, events, ...workers]) one.on('error', () => {});
  const jobs = [];
  for (let n = 0; n < 100; ++n) {
    if (n === 50) await cluster.kill(leader);
    const options = {attempts: 3, delay: n % 7 === 0 ? 50 : 0};
    jobs.push(await queue.add('job', {n, fails: n % 10 === 0}, options));
  }
  await done;
  assert.deepEqual(jobs.map((job) => results.get(job.id)), jobs.map((_, n) => 2 * n));
  assert.equal(await queue.getCompletedCount(), 100);
  await Promise.all([...workers, events, queue].map((one) => one.close()));
});

await check('rate-limiter-flexible: no more than is allowed, over all nodes', async (defer) => {
  const limiters = ports.map((_, node) =>
    new RateLimiterRedis({storeClient: connect(defer, node), points: 10, duration: 1000}));
  const tries = Array.from({length: 30}, (_, i) => limiters[i % ports.length].consume('user'));
  const ends = await Promise.allSettled(tries);
  assert.equal(ends.filter((end) => end.status === 'fulfilled').length, 10);
  assert(ends.every((end) => end.status === 'fulfilled' || end.reason.msBeforeNext > 0));
});

await check('rate-limiter-flexible: the limit holds across a fail-over', async (defer) => {
  const leader = await cluster.leader();
  const limiters = ports.map((_, node) =>
    new RateLimiterRedis({storeClient: connect(defer, node), points: 40, duration: 1000}));
  const granted = [(await limiters[leader].consume('user')).consumedPoints];
  const others = limiters.filter((_, node) => node !== leader);
  let killing;
  await Promise.all([...others, ...others].map(async (limiter) => {
    for (let round = 0; round < 15; ++round) {
      if (round === 3) killing ??= cluster.kill(leader);  // with requests under way
      if (round === 8) await killing;                     // while points are left
      await limiter.consume('user').then(
        (result) => granted.push(result.consumedPoints),
        (refusal) => assert(refusal.msBeforeNext > 0, refusal));
    }
  }));
  assert.deepEqual(granted.sort((a, b) => a - b), Array.from({length: 40}, (_, i) => i + 1));
  assert.equal((await others[0].get('user')).consumedPoints, 1 + 4 * 15);
});

await check('redlock: a lock stays exclusive across a fail-over', async (defer) => {
  const TTL = 600_000;  // never runs out here
  const leader = await cluster.leader();
  const clients = [1, 2].map((step) => connect(defer, (leader + step) % ports.length));
  const locks = clients.map((client) => new Redlock([client], {retryCount: -1, retryDelay: 20}));
  let entered = 0;
  let inside = 0;
  let most = 0;
  await Promise.all(Array.from({length: 12}, async (_, i) => {
    const lock = await locks[i % 2].lock('thing', TTL);
    most = Math.max(most, ++inside);
    if (++entered === 4) {  // eight others are still trying
      await cluster.kill(leader);
      await lock.extend(TTL);
      for (const client of clients) {
        await assert.rejects(new Redlock([client], {retryCount: 0}).lock('thing', TTL), {name: 'LockError'});
        assert.equal(await client.get('thing'), lock.value);
      }
    }
    await sleep(5);
    --inside;
    await lock.unlock();
  }));
  assert.equal(most, 1);
  assert.equal(await clients[0].exists('thing'), 0);
});

await check('redlock: one at a time, and a lock that is lost is free again', async (defer) => {
  const locks = ports.map((_, node) => new Redlock([connect(defer, node)], {retryCount: 200, retryDelay: 20}));
  let inside = 0;
  let most = 0;
  await Promise.all(Array.from({length: 12}, async (_, i) => {
    const lock = await locks[i % 3].lock('thing', 10_000);
    most = Math.max(most, ++inside);
    await sleep(5);
    --inside;
    await lock.unlock();
  }));
  assert.equal(most, 1);
  await locks[0].lock('thing', 300);  // and never given back
  const next = await locks[1].lock('thing', 10_000);
  await (await next.extend(10_000)).unlock();
});

await check('connect-redis: sessions are kept, and end', async (defer) => {
  const leader = await cluster.leader();
  const stores = await Promise.all(ports.map(async (port) => {
    const client = createClient({url: `redis://127.0.0.1:${port}/1`});
    client.on('error', () => {});  // it connects again by itself
    defer(() => client.destroy());
    return new RedisStore({client: await client.connect(), ttl: 100});
  }));
  const cookie = {originalMaxAge: null};
  await stores[leader].set('s1', {cookie, visits: 3});
  await cluster.kill(leader);
  const [one, other] = stores.filter((_, node) => node !== leader);
  assert.deepEqual(await one.get('s1'), {cookie, visits: 3});
  assert.deepEqual(await other.ids(), ['s1']);
  await other.destroy('s1');
  assert.equal(await one.get('s1'), null);
});

finish();
