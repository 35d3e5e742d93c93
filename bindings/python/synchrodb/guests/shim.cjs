// Runs a Node program in virtual time: `node --require shim.cjs PROGRAM`.
//
// Descriptor 3 has JSON lines: first the seed, then a step a line, as [monotonic nanoseconds, wall
// milliseconds, input]. When the program has nothing left to do, the step's output ends with the
// time of the next timer between two NUL bytes. A write that the kernel has refused is reported
// between two NUL bytes too, after the word "denied".
"use strict";

const crypto = require("crypto");
const fs = require("fs");
const { resolve: absolute } = require("path");
const { syncBuiltinESMExports } = require("module");
const { PassThrough } = require("stream");
const timers = require("timers");
const timerPromises = require("timers/promises");
const util = require("util");

const CONTROL = 3;
const NS_PER_MS = 1_000_000n;
// A program that spins on setImmediate waits for a timer after so many calls in one step.
const MAX_IMMEDIATES = 1000;
const SPIN_MS = 10;

const realImmediate = setImmediate;
const realClearImmediate = clearImmediate;
const print = process.stdout.write.bind(process.stdout);
const { parse } = JSON;

// ---- Steps.

const chunk = Buffer.alloc(1 << 16);
const stdin = new PassThrough();
let unread = "";
let now = 0n;
let wall = 0;
let immediates = 0;

function receive() {
  while (!unread.includes("\n")) {
    const size = fs.readSync(CONTROL, chunk);
    if (size === 0) process.exit(0);
    unread += chunk.latin1Slice(0, size);
  }
  const end = unread.indexOf("\n");
  const line = unread.slice(0, end);
  unread = unread.slice(end + 1);
  return parse(line);
}

function beginStep() {
  const [monotonic, milliseconds, input] = receive();
  [now, wall, immediates] = [BigInt(monotonic), milliseconds, 0];
  if (input) stdin.write(input);
}

// ---- Timers.

const pending = new Map();
let lastId = 0;

class Timeout {
  constructor(callback, ms, args, repeats) {
    if (typeof callback !== "function") throw new TypeError("a timer needs a function");
    const delay = ms >= 1 && ms < 2 ** 31 ? Math.trunc(ms) : 1;
    Object.assign(this, { callback, args, repeats, id: ++lastId, ns: BigInt(delay) * NS_PER_MS });
    this.refresh();
  }

  refresh() {
    this.at = now + this.ns;
    pending.delete(this.id); // timers of one instant fire in the order of the map
    pending.set(this.id, this);
    return this;
  }

  fire() {
    if (this.repeats) this.refresh();
    else this.close();
    this.callback(...this.args);
  }

  close() {
    pending.delete(this.id);
    return this;
  }

  ref() { return this; }
  unref() { return this; }
  hasRef() { return true; }
  [Symbol.toPrimitive]() { return this.id; }
}

function firstTimer() {
  let first;
  for (const timer of pending.values()) if (!first || timer.at < first.at) first = timer;
  return first;
}

function sleep(ms, value, { signal } = {}) {
  return new Promise((resolve, reject) => {
    const timer = new Timeout(resolve, ms, [value], false);
    const abort = () => {
      timer.close();
      reject(Object.assign(new Error("The operation was aborted"), { name: "AbortError" }));
    };
    if (signal?.aborted) abort();
    else signal?.addEventListener("abort", abort, { once: true });
  });
}

function installTimers() {
  const clear = (timer) => void pending.delete(Number(timer));
  const virtual = {
    setTimeout: (callback, ms, ...args) => new Timeout(callback, ms, args, false),
    setInterval: (callback, ms, ...args) => new Timeout(callback, ms, args, true),
    setImmediate: (callback, ...args) => (++immediates > MAX_IMMEDIATES
      ? new Timeout(callback, SPIN_MS, args, false) : realImmediate(callback, ...args)),
    clearTimeout: clear,
    clearInterval: clear,
    clearImmediate: (each) => (each instanceof Timeout ? clear(each) : realClearImmediate(each)),
  };
  virtual.setTimeout[util.promisify.custom] = sleep;
  Object.assign(globalThis, virtual);
  Object.assign(timers, virtual);
  timerPromises.setTimeout = sleep;
  timerPromises.setImmediate = (value) => new Promise((done) => virtual.setImmediate(done, value));
  timerPromises.setInterval = async function* (ms, value, options) {
    for (;;) yield await sleep(ms, value, options);
  };
  timerPromises.scheduler.wait = (ms, options) => sleep(ms, undefined, options);
  AbortSignal.timeout = (ms) => {
    const controller = new AbortController();
    const reason = new DOMException("The operation was aborted due to timeout", "TimeoutError");
    virtual.setTimeout(() => controller.abort(reason), ms);
    return controller.signal;
  };
}

// ---- Clocks and random numbers.

function installClocks() {
  const start = now;
  Date.now = () => wall;
  globalThis.Date = new Proxy(Date, {
    construct: (type, args, target) => Reflect.construct(type, args.length ? args : [wall], target),
    apply: (type) => new type(wall).toString(),
  });
  performance.now = () => Number(now - start) / 1e6;
  process.uptime = () => Number(now - start) / 1e9;
  process.hrtime = ([seconds, ns] = [0, 0]) => {
    const since = now - BigInt(seconds) * 1_000_000_000n - BigInt(ns);
    return [Number(since / 1_000_000_000n), Number(since % 1_000_000_000n)];
  };
  process.hrtime.bigint = () => now;
}

function installRandomness(seed) {
  const key = crypto.createHash("sha256").update(seed).digest();
  const stream = crypto.createCipheriv("aes-256-ctr", key, Buffer.alloc(16));
  const bytes = (size) => stream.update(Buffer.alloc(size));
  const answer = (value, callback) => (callback ? void process.nextTick(callback, null, value) : value);
  const fill = (array) => {
    new Uint8Array(array.buffer, array.byteOffset, array.byteLength).set(bytes(array.byteLength));
    return array;
  };
  const randomUUID = () => bytes(16).toString("hex")
    .replace(/(.{8})(.{4}).(.{3}).(.{3})/, "$1-$2-4$3-8$4-");
  Math.random = () => bytes(6).readUIntLE(0, 6) / 2 ** 48;
  crypto.randomBytes = (size, callback) => answer(bytes(size), callback);
  crypto.randomFillSync = fill;
  crypto.randomUUID = randomUUID;
  crypto.randomInt = (...args) => {
    const callback = typeof args.at(-1) === "function" ? args.pop() : undefined;
    const [min, max] = args.length > 1 ? args : [0, args[0]];
    return answer(min + Math.floor(Math.random() * (max - min)), callback);
  };
  Object.assign(crypto.webcrypto, { randomUUID, getRandomValues: fill });
  Object.defineProperty(process, "pid", { value: 5_000_000 + bytes(2).readUInt16LE() });
}

// ---- Files.

const CHANGING = ["appendFile", "chmod", "chown", "copyFile", "cp", "link", "mkdir", "mkdtemp", "open",
  "rename", "rm", "rmdir", "symlink", "truncate", "unlink", "utimes", "writeFile"];
const reported = new Set();

// The program may catch the error, and must not be blamed for what follows from it. A read-only mount
// answers EROFS, and Landlock answers EACCES.
function reportIfDenied(error, call) {
  const path = String(error?.dest ?? error?.path ?? "");
  if (!["EROFS", "EACCES"].includes(error?.code) || reported.has(path)) return;
  const isMissing = ["lstat", "rm", "rmdir", "unlink"].includes(error.syscall) && !fs.existsSync(path);
  if (isMissing) {
    error.code = "ENOENT"; // as it would be without the read-only mount
    return;
  }
  reported.add(path);
  const isOwn = (frame) => !/node:|node_modules/.test(frame) && !frame.includes(__filename);
  const frame = String(call.stack).split("\n").slice(1).find(isOwn) ?? "";
  const line = frame.match(/([^/]+:\d+):\d+\)?$/)?.[1] ?? "an unknown line";
  print(`\0denied ${absolute(path)}\n  at ${line}\0`);
}

// Wraps a function that throws its error, passes it to a callback, or rejects with it.
function watched(original) {
  return function (...args) {
    const call = new Error();
    const fail = (error) => {
      reportIfDenied(error, call);
      throw error;
    };
    const callback = args.at(-1);
    if (typeof callback === "function") {
      args[args.length - 1] = (error, ...results) => {
        reportIfDenied(error, call);
        return callback(error, ...results);
      };
    }
    try {
      const result = original.apply(this, args);
      return result instanceof Promise ? result.catch(fail) : result;
    } catch (error) {
      return fail(error);
    }
  };
}

function installFiles() {
  for (const name of CHANGING) {
    for (const [owner, key] of [[fs, name], [fs, `${name}Sync`], [fs.promises, name]]) {
      owner[key] = watched(owner[key]);
    }
  }
}

// Node's event loop is empty: one timer fires, or the next step begins.
function onIdle() {
  realImmediate(() => {
    const timer = firstTimer();
    if (timer && timer.at <= now) return timer.fire();
    print(`\0${timer?.at ?? ""}\0`);
    return beginStep();
  });
}

// Child processes and workers must not load this file again.
process.execArgv.splice(0, 2);
if (require("worker_threads").isMainThread) {
  installRandomness(receive());
  beginStep();
  installTimers();
  installClocks();
  installFiles();
  Object.defineProperty(process, "stdin", { value: Object.assign(stdin, { fd: 0 }) });
  process.openStdin = () => stdin.resume();
  syncBuiltinESMExports();
  // Node would queue a flood in its own memory.
  for (const stream of [process.stdout, process.stderr]) stream._handle?.setBlocking?.(true);
  process.on("beforeExit", onIdle);
}
