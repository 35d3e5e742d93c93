const assert = require("assert"), http = require("http"), session = require("express-session");
const { createClient } = require("redis");
// By its path: require() does not find this ES module by name, and import() ignores NODE_PATH.
const { RedisStore } = require(`${process.env.NODE_PATH}/connect-redis/dist/connect-redis.js`);

(async () => {
  const client = await createClient({ url: process.env.REDIS_URL }).connect();
  const sessions = session({
    store: new RedisStore({ client }), secret: "test", resave: false, saveUninitialized: true });
  const server = http.createServer((request, reply) => sessions(request, reply, () => {
    request.session.visits = (request.session.visits ?? 0) + 1;
    reply.end(String(request.session.visits));
  })).listen(0, "127.0.0.1");
  await new Promise((resolve) => server.on("listening", resolve));
  const url = `http://127.0.0.1:${server.address().port}/`, first = await fetch(url);
  await first.text();
  const second = await fetch(url, { headers: { cookie: first.headers.get("set-cookie") } });
  assert.equal(await second.text(), "2");
  server.closeAllConnections();
  server.close();
  await client.quit();
})();
