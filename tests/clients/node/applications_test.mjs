// What npm's applications of Redis do, unchanged, while the leader is killed.
import {Queue, QueueEvents, Worker} from 'bullmq';
import {RedisStore} from 'connect-redis';
import Redis from 'ioredis';
import {RateLimiterRedis} from 'rate-limiter-flexible';
import {createClient} from 'redis';
import Redlock from 'redlock';

import {assert, check, cluster, finish, ports, sleep} from './harness.mjs';

const connection = (port) => ({port, host: '127.0.0.1', maxRetriesPerRequest: null, retryStrategy: () => 50});

function connectTo(defer, port) {
  const client = new Redis(connection(port));
  client.on('error', () => {});  // it connects again by itself
  defer(() => client.disconnect());
  return client;
}

const connect = (defer, node) => connectTo(defer, ports[node]);

async function sessionStore(defer, port) {
  const client = createClient({url: `redis://127.0.0.1:${port}/1`});
  client.on('error', () => {});  // it connects again by itself
  defer(() => client.destroy());
  return new RedisStore({client: await client.connect(), ttl: 1000});
}

async function doubleOrFailOnce(job) {
  if (job.data.fails && job.attemptsMade === 0) throw new Error('once');
  return 2 * job.data.n;
}

await check('BullMQ: jobs are queued, run and retried', async () => {
  const leader = await cluster.leader();
  const others = ports.filter((_, node) => node !== leader);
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
  const workers = others.map((port) =>
    new Worker('jobs', doubleOrFailOnce, {connection: connection(port), concurrency: 4}));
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
  const stores = await Promise.all(ports.map((port) => sessionStore(defer, port)));
  const cookie = {originalMaxAge: null};
  await stores[leader].set('s1', {cookie, visits: 3});
  await cluster.kill(leader);
  const [one, other] = stores.filter((_, node) => node !== leader);
  assert.deepEqual(await one.get('s1'), {cookie, visits: 3});
  assert.deepEqual(await other.ids(), ['s1']);
  await other.destroy('s1');
  assert.equal(await one.get('s1'), null);
});

// ---- Connected to the leader itself, through a balancer. Each application is given `across(step)`,
// which repeats a step before, while and after the leader is killed, and returns how often.

// A job whose reply dies with the node is stalled, and runs again: at least once, as with Redis.
async function jobsAtTheLeader(defer, port, across) {
  const queue = new Queue('jobs', {connection: connection(port)});
  const events = new QueueEvents('jobs', {connection: connection(port), lastEventId: '0-0'});
  const worker = new Worker('jobs', doubleOrFailOnce, {
    connection: connection(port), concurrency: 4, lockDuration: 2000, stalledInterval: 500, maxStalledCount: 100});
  for (const one of [worker, events, queue]) {
    one.on('error', () => {});
    defer(() => one.close());
  }
  const results = new Map();
  events.on('completed', ({jobId, returnvalue}) => results.set(jobId, Number(returnvalue)));
  // ioredis sends again what was not answered; with an id of its own a job is still added once.
  const count = await across((n) => queue.add('job', {n, fails: n % 10 === 0}, {attempts: 3, jobId: `job-${n}`}));
  while (results.size < count) await sleep(20);
  assert.deepEqual(results, new Map(Array.from({length: count}, (_, n) => [`job-${n}`, 2 * n])));
  assert.equal(await queue.getCompletedCount(), count);
}

// A request that ioredis sends again may cost two points, but no point is given twice.
async function limitAtTheLeader(defer, port, across) {
  const limiter = new RateLimiterRedis({storeClient: connectTo(defer, port), points: 10, duration: 1000});
  await limiter.consume('quiet', 9);
  let consumed = 0;
  const count = await across(async () => {
    const [granted, result] = await limiter.consume('busy').then((yes) => [true, yes], (no) => [false, no]);
    assert(result.consumedPoints > consumed, result);
    consumed = result.consumedPoints;
    assert.equal(granted, consumed <= 10);
  });
  assert(consumed <= count + 1, `${count} requests cost ${consumed} points`);
  await limiter.consume('quiet');
  await assert.rejects(limiter.consume('quiet'), {consumedPoints: 11});
}

async function lockAtTheLeader(defer, port, across) {
  const TTL = 600_000;  // never runs out here
  const [holder, rival] = [0, 1].map(() => new Redlock([connectTo(defer, port)], {retryCount: 0}));
  const lock = await holder.lock('thing', TTL);
  await across(() => assert.rejects(rival.lock('thing', TTL), {name: 'LockError'}));
  await (await lock.extend(TTL)).unlock();
  await (await rival.lock('thing', TTL)).unlock();
}

// node-redis rejects what was under way; every session that it acknowledged must be there.
async function sessionsAtTheLeader(defer, port, across) {
  const store = await sessionStore(defer, port);
  const session = (visits) => ({cookie: {originalMaxAge: null}, visits});
  const saved = [];
  const count = await across((n) => store.set(`s${n}`, session(n)).then(() => saved.push(n), () => {}));
  assert.equal(saved.at(-1), count - 1, 'it saves sessions again');
  assert.deepEqual(await Promise.all(saved.map((n) => store.get(`s${n}`))), saved.map(session));
}

// All in one fail-over, since an election takes seconds.
await check('all four lose nothing when the leader that they are connected to is killed', async (defer) => {
  const STEPS = 20;  // at least, before the kill and after it
  const applications = [jobsAtTheLeader, limitAtTheLeader, lockAtTheLeader, sessionsAtTheLeader];
  const leader = await cluster.leader();
  const port = await cluster.balancer(leader);
  let busy = 0;
  let killed = false;
  async function across(step) {
    let n = 0;
    for (let after = 0; after < STEPS; after += killed) {
      await step(n++);
      if (n === STEPS && ++busy === applications.length) cluster.kill(leader).then(() => killed = true);
      if (n > STEPS && busy < applications.length) await sleep(10);  // leaves the machine to the slowest
    }
    return n;
  }
  await Promise.all(applications.map((application) => application(defer, port, across)));
});

finish();
