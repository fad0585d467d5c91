// Runs an unchanged Node.js program in virtual time: node --require lockstep.cjs PROGRAM [ARGS].
// `node lockstep.cjs --check` checks the version. The top of lockstep.py describes the protocol.
//
// Node.js emits 'beforeExit' when its real event loop has no work left. The launcher then runs one callback of its own
// event loop, which holds the timers and the input. So loading modules and file operations take no virtual time.
// The syntax is that of Node.js 14, so that old versions reach the version check.
'use strict';

const OLDEST = 18;
const NEWEST = 26;
const major = parseInt(process.versions.node, 10);
if (major < OLDEST || major > NEWEST) {
  console.error(`splitbrain supports Node.js ${OLDEST} to ${NEWEST}, but this is Node.js ${process.versions.node}.`);
  process.exit(1);
}
if (require.main === module) {
  console.log(`${process.versions.node}\n${process.execPath}`);
  process.exit(0);
}

// With one background thread, file operations finish in the order in which they started.
Object.assign(process.env, { UV_THREADPOOL_SIZE: '1', UV_USE_IO_URING: '0' });

const { AsyncResource } = require('node:async_hooks');
const crypto = require('node:crypto');
const fs = require('node:fs');
const { Readable, Writable } = require('node:stream');
const { promisify } = require('node:util');

/** @typedef {(...args: any[]) => any} Callback */
/** @typedef {{ signal?: AbortSignal, ref?: boolean }} TimerOptions */

const MILLISECOND = 1e6;
const TICK = 1000; // Each reading of a clock takes this many nanoseconds, so two readings differ.
// A program that polls would stop virtual time. After POLLS rounds of setImmediate, it sleeps for NAP or until a line.
const POLLS = 50;
const NAP = 5 * MILLISECOND;

const { readSync, writeSync } = fs;
const realImmediate = setImmediate;
/** @type {(code: number) => never} Exits without calling the program's listeners. */
const exitNow = Reflect.get(process, 'reallyExit').bind(process);

/** Replaces properties, also those that have only a getter. @param {object} owner @param {object} values */
function patch(owner, values) {
  for (const [name, value] of Object.entries(values)) {
    Reflect.deleteProperty(owner, name); // Redefining a lazy global would first load its module.
    Object.defineProperty(owner, name, { value, writable: true, configurable: true, enumerable: true });
  }
}

// The connection to the simulator

/** Repeats a read or write while its descriptor is not ready. @param {() => number} transfer */
function retry(transfer) {
  for (;;) {
    try {
      return transfer();
    } catch (error) {
      if (/** @type {NodeJS.ErrnoException} */ (error).code !== 'EAGAIN') throw error;
    }
  }
}

/** @param {number} fd @param {Uint8Array} bytes */
function writeAll(fd, bytes) {
  for (let done = 0; done < bytes.length; ) done += retry(() => writeSync(fd, bytes, done));
}

/** @param {string} what @returns {never} */
function unsupported(what) {
  writeAll(2, Buffer.from(`splitbrain: unsupported: ${what}\n`));
  return exitNow(86);
}

const chunk = Buffer.allocUnsafe(1 << 16);
let received = chunk.subarray(0, 0);

/** Returns the next line from the simulator, with its newline. */
function readTurn() {
  const parts = [];
  for (;;) {
    const end = received.indexOf('\n') + 1;
    parts.push(Buffer.from(end ? received.subarray(0, end) : received));
    if (end) {
      received = received.subarray(end);
      return Buffer.concat(parts);
    }
    received = chunk.subarray(0, retry(() => readSync(0, chunk)) || exitNow(0));
  }
}

const [seed, started, startedWall] = readTurn().toString().split(' ').map(BigInt);
// Times count from the start of the program, so that they fit into a number.
let now = 0;
let simulatorNow = 0;
let wallOffset = startedWall;
/** @type {Buffer[]} The input that the program has not read. */
const unread = [];

/** Ends this turn and waits for the next. @param {number} wake The next timer, or Infinity. */
function nextTurn(wake) {
  writeAll(1, Buffer.from(`\0${wake === Infinity ? 0 : started + BigInt(Math.ceil(wake))}\n`));
  const turn = readTurn();
  const first = turn.indexOf(' ');
  const second = turn.indexOf(' ', first + 1);
  const elapsed = BigInt(turn.toString('latin1', 0, first)) - started;
  wallOffset = BigInt(turn.toString('latin1', first + 1, second)) - elapsed;
  simulatorNow = Number(elapsed);
  now = Math.max(now, simulatorNow);
  if (turn.length > second + 2) unread.push(turn.subarray(second + 1));
}

/** Waits without running any callback. @param {number} time */
function blockUntil(time) {
  while (simulatorNow < time) nextTurn(time);
}

// Clocks

function clock() {
  // A loop that waits for the clock must not get far ahead of the other nodes.
  if (now > simulatorNow + NAP) blockUntil(now);
  now += TICK;
  return now;
}

const wall = () => Number((BigInt(clock()) + wallOffset) / 1000000n);

/** Covers the other ways to read the date. */
function installCalendars() {
  const formats = Intl.DateTimeFormat.prototype;
  const { get } = Object.getOwnPropertyDescriptor(formats, 'format') ?? {};
  const { formatToParts } = formats;
  Object.defineProperty(formats, 'format', {
    get: function () { return (date = wall()) => get?.call(this)(date); },
  });
  formats.formatToParts = function (date = wall()) { return formatToParts.call(this, date); };

  const Temporal = Reflect.get(globalThis, 'Temporal');
  if (!Temporal) return;
  const instant = () => new Temporal.Instant(BigInt(clock()) + wallOffset);
  const zoned = (zone = Temporal.Now.timeZoneId()) => instant().toZonedDateTimeISO(zone);
  patch(Temporal.Now, { instant, zonedDateTimeISO: zoned });
  for (const kind of ['Date', 'Time', 'DateTime']) {
    Temporal.Now[`plain${kind}ISO`] = (/** @type {unknown} */ zone) => zoned(zone)[`toPlain${kind}`]();
  }
}

function installClocks() {
  const VirtualDate = new Proxy(Date, {
    construct: (Real, args, target) => Reflect.construct(Real, args.length ? args : [wall()], target),
    apply: (Real) => new Real(wall()).toString(),
  });
  Date.now = wall;
  Reflect.defineProperty(Date.prototype, 'constructor', { value: VirtualDate });
  globalThis.Date = VirtualDate;

  const bigint = () => started + BigInt(clock());
  const hrtime = (since = [0, 0]) => {
    const time = bigint() - BigInt(since[0]) * 1000000000n - BigInt(since[1]);
    return [Number(time / 1000000000n), Number(time % 1000000000n)];
  };
  patch(process, { hrtime: Object.assign(hrtime, { bigint }), uptime: () => clock() / 1e9 });
  patch(performance, { now: () => clock() / MILLISECOND, timeOrigin: Number(startedWall) / MILLISECOND });

  /** @type {Callback} */
  const realWait = Atomics.wait;
  /** Programs use this as a synchronous sleep. @type {Callback} */
  Atomics.wait = (array, index, value, milliseconds = Infinity) => {
    const result = realWait(array, index, value, 0);
    if (result === 'timed-out') blockUntil(now + Math.ceil(milliseconds * MILLISECOND));
    return result;
  };
}

// Random numbers

const state = Int32Array.of(0x9e3779b9, Number(seed & 0xffffffffn), Number(seed >> 32n), 1);

/** Returns 32 bits from the generator sfc32. */
function randomBits() {
  const result = (state[0] + state[1] + state[3]++) | 0;
  state[0] = state[1] ^ (state[1] >>> 9);
  state[1] = state[2] + (state[2] << 3);
  state[2] = ((state[2] << 21) | (state[2] >>> 11)) + result;
  return result >>> 0;
}

function installRandom() {
  for (let round = 0; round < 15; round++) randomBits();
  const random = () => ((randomBits() >>> 5) * 2 ** 26 + (randomBits() >>> 6)) / 2 ** 53;
  // The real functions still run first, because they check the arguments.
  const real = /** @type {Record<string, Callback>} */ ({
    randomBytes: crypto.randomBytes,
    randomFillSync: crypto.randomFillSync,
    randomInt: crypto.randomInt,
  });
  /** @type {Callback} */
  const fill = (target, offset = 0, size = undefined) => {
    real.randomFillSync(target, offset, size);
    const unit = target.BYTES_PER_ELEMENT ?? 1;
    const bytes = new Uint8Array(target.buffer ?? target, target.byteOffset, target.byteLength);
    const end = size === undefined ? bytes.length : (offset + size) * unit;
    for (let index = offset * unit; index < end; index++) bytes[index] = randomBits();
    return target;
  };
  /** @type {Callback} */
  const integer = (...range) => {
    real.randomInt(...range);
    const [min, max] = range[1] === undefined ? [0, range[0]] : range;
    return min + Math.floor(random() * (max - min));
  };
  /** @type {(draw: Callback) => Callback} */
  const withCallback = (draw) => (...args) => {
    if (typeof args[args.length - 1] !== 'function') return draw(...args);
    return void new Immediate(args.pop(), [null, draw(...args)]);
  };
  const randomUUID = () => 'xxxxxxxx-xxxx-4xxx-yxxx-xxxxxxxxxxxx'.replace(/[xy]/g, (digit) =>
    (digit === 'x' ? randomBits() & 15 : 8 + (randomBits() & 3)).toString(16));
  const randomBytes = withCallback((size) => fill(real.randomBytes(size)));

  Math.random = random;
  patch(crypto, { randomBytes, pseudoRandomBytes: randomBytes, randomInt: withCallback(integer), randomUUID });
  patch(crypto, { randomFillSync: fill, randomFill: withCallback(fill) });
  patch(crypto.webcrypto, { getRandomValues: fill, randomUUID });
}

// Timers

/** @type {Timeout[]} The next one comes first. */
const timeouts = [];
/** @type {Map<string, Timeout>} The timeouts that the program has converted to a number. */
const timeoutsById = new Map();
/** @type {Set<Immediate>} */
const immediates = new Set();
let lastId = 0;

/** The base class keeps the context of AsyncLocalStorage. */
class Timer extends AsyncResource {
  #callback;
  #args;
  #referenced = true;

  /** @param {Callback} callback @param {unknown[]} args */
  constructor(callback, args) {
    super('Timeout');
    if (typeof callback !== 'function') {
      const error = new TypeError('The "callback" argument must be of type function.');
      throw Object.assign(error, { code: 'ERR_INVALID_ARG_TYPE' });
    }
    this.#callback = callback;
    this.#args = args;
  }

  run() {
    this.runInAsyncScope(this.#callback, this, ...this.#args);
  }

  ref() {
    this.#referenced = true;
    return this;
  }

  unref() {
    this.#referenced = false;
    return this;
  }

  hasRef() {
    return this.#referenced;
  }

  close() {
    return this;
  }

  [Symbol.dispose ?? Symbol('dispose')]() {
    this.close();
  }
}

class Immediate extends Timer {
  /** @param {Callback} callback @param {unknown[]} args */
  constructor(callback, args) {
    super(callback, args);
    immediates.add(this);
  }

  close() {
    immediates.delete(this);
    return this;
  }
}

class Timeout extends Timer {
  /** @param {Callback} callback @param {unknown[]} args @param {unknown} delay @param {boolean} repeats */
  constructor(callback, args, delay, repeats) {
    super(callback, args);
    const milliseconds = Number(delay);
    this.delay = (milliseconds >= 1 && milliseconds < 2 ** 31 ? Math.trunc(milliseconds) : 1) * MILLISECOND;
    this.repeats = repeats;
    this.id = ++lastId;
    this.due = 0;
    this.closed = false;
    this.refresh();
  }

  refresh() {
    if (this.closed) return this;
    unschedule(this);
    this.due = now + this.delay;
    timeouts.splice(firstAfter(this.due), 0, this);
    return this;
  }

  run() {
    unschedule(this);
    if (this.repeats) this.refresh();
    else timeoutsById.delete(String(this.id));
    super.run();
  }

  close() {
    this.closed = true;
    unschedule(this);
    timeoutsById.delete(String(this.id));
    return this;
  }

  [Symbol.toPrimitive]() {
    timeoutsById.set(String(this.id), this);
    return this.id;
  }
}

/** Returns the index of the first timeout that is due after a time. @param {number} time */
function firstAfter(time) {
  let [low, high] = [0, timeouts.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (timeouts[middle].due <= time) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** @param {Timeout} timeout */
function unschedule(timeout) {
  for (let index = firstAfter(timeout.due - 1); timeouts[index]?.due === timeout.due; index++) {
    if (timeouts[index] === timeout) timeouts.splice(index, 1);
  }
}

/** @param {AbortSignal} signal */
function abortError(signal) {
  const error = new Error('The operation was aborted', { cause: signal.reason });
  return Object.assign(error, { name: 'AbortError', code: 'ABORT_ERR' });
}

/** @param {(done: Callback) => Timer} start @param {unknown} value @param {TimerOptions} options */
function timerPromise(start, value, { signal, ref = true } = {}) {
  if (signal?.aborted) return Promise.reject(abortError(signal));
  return new Promise((resolve, reject) => {
    const timer = start(() => {
      signal?.removeEventListener('abort', abort);
      resolve(value);
    });
    const abort = () => {
      timer.close();
      reject(signal && abortError(signal));
    };
    if (!ref) timer.unref();
    signal?.addEventListener('abort', abort, { once: true });
  });
}

/** @param {unknown} delay @param {unknown} value @param {TimerOptions} [options] */
async function* intervals(delay, value, options) {
  let due = 0;
  let notify = () => {};
  const interval = new Timeout(() => (due++, notify()), [], delay, true);
  try {
    for (;;) {
      if (!due || options?.signal?.aborted) await timerPromise((done) => ((notify = done), interval), value, options);
      due--;
      yield value;
    }
  } finally {
    interval.close();
  }
}

function installTimers() {
  /** @param {unknown} timer */
  const clear = (timer) => void (timer instanceof Timer ? timer : timeoutsById.get(String(timer)))?.close();
  /** @type {Record<string, Callback>} */
  const callbacks = {
    setTimeout: (callback, delay, ...args) => new Timeout(callback, args, delay, false),
    setInterval: (callback, delay, ...args) => new Timeout(callback, args, delay, true),
    setImmediate: (callback, ...args) => new Immediate(callback, args),
    clearTimeout: clear,
    clearInterval: clear,
    clearImmediate: clear,
  };
  /** @type {Record<string, Callback>} */
  const promises = {
    setTimeout: (delay, value, options) => timerPromise((done) => new Timeout(done, [], delay, false), value, options),
    setImmediate: (value, options) => timerPromise((done) => new Immediate(done, []), value, options),
    setInterval: intervals,
  };
  /** @type {Record<string, Callback>} */
  const scheduler = {
    wait: (delay, options) => promises.setTimeout(delay, undefined, options),
    yield: () => promises.setImmediate(),
  };
  for (const name of ['setTimeout', 'setImmediate']) Reflect.set(callbacks[name], promisify.custom, promises[name]);
  patch(require('node:timers/promises'), { ...promises, scheduler });
  patch(require('node:timers'), callbacks);
  patch(globalThis, callbacks);

  AbortSignal.timeout = (delay) => {
    const controller = new AbortController();
    const abort = () => controller.abort(new DOMException('The operation was aborted due to timeout', 'TimeoutError'));
    new Timeout(abort, [], delay, false).unref();
    return controller.signal;
  };
}

// Input and output

let stdinWantsData = false;
let stdinReferenced = true;
const stdin = new Readable({ read: () => void (stdinWantsData = true) });
/** @type {(() => void)[]} The calls of fs.read that wait for input. */
const waitingReads = [];

/** Moves input into a buffer. Takes turns until there is some. @type {Callback} */
function readInput(buffer, ...rest) {
  const { offset, length } = (typeof rest[0] === 'object' ? rest[0] : { offset: rest[0], length: rest[1] }) ?? {};
  const target = new Uint8Array(buffer.buffer, buffer.byteOffset, buffer.byteLength).subarray(offset ?? 0);
  while (!unread.length) nextTurn(Infinity);
  const count = unread[0].copy(target, 0, 0, length ?? target.length);
  unread[0] = unread[0].subarray(count);
  if (!unread[0].length) unread.shift();
  return count;
}

/** Writes at once, so that no output is lost when the program exits or never waits. @param {number} fd */
function output(fd) {
  const stream = new Writable({
    write(bytes, _encoding, done) {
      writeAll(fd, bytes);
      done();
    },
  });
  return Object.assign(stream, { fd, _isStdio: true });
}

function installStreams() {
  /** @param {boolean} referenced */
  const reference = (referenced) => () => ((stdinReferenced = referenced), stdin);
  Object.assign(stdin, { fd: 0, ref: reference(true), unref: reference(false) });
  patch(process, { stdin, stdout: output(1), stderr: output(2) });

  // The real standard input carries the turns, so the program must never read it.
  const { dev, ino } = fs.fstatSync(0);
  /** @param {any} file A descriptor or a path. */
  const isStdin = (file) => {
    if (typeof file !== 'number') return ['/dev/stdin', '/dev/fd/0', '/proc/self/fd/0'].includes(file);
    const found = file > 2 && fs.fstatSync(file);
    return found ? found.dev === dev && found.ino === ino : file === 0;
  };
  /** @param {any} owner @param {string} name @param {Callback} virtual */
  const divert = (owner, name, virtual) => {
    const real = owner[name];
    /** @type {Callback} */
    const diverted = (file, ...args) => (isStdin(file) ? virtual(...args) : real(file, ...args));
    for (const key of Object.getOwnPropertySymbols(real)) Reflect.set(diverted, key, real[key]); // For promisify.
    patch(owner, { [name]: diverted });
  };
  divert(fs, 'readSync', readInput);
  divert(fs, 'read', (...args) => {
    const callback = args.pop();
    if (!ArrayBuffer.isView(args[0])) args.unshift(args[0]?.buffer ?? Buffer.alloc(16384));
    waitingReads.push(() => callback(null, readInput(...args), args[0]));
  });
  // These wait for the end of the input, which never comes.
  divert(fs, 'readFileSync', () => blockUntil(Infinity));
  divert(fs.promises, 'readFile', () => unsupported('fs.promises.readFile on standard input'));
  divert(fs, 'readFile', () => unsupported('fs.readFile on standard input'));
  divert(fs.promises, 'open', () => unsupported('fs.promises.open on standard input'));
}

// The process

function installProcess() {
  /** @param {object} owner @param {string} prefix @param {string[]} names */
  const refuse = (owner, prefix, names) => {
    for (const name of names) {
      // An arrow function cannot replace a constructor.
      patch(owner, { [name]: function () { unsupported(prefix + name); } });
    }
  };
  const spawners = ['exec', 'execFile', 'execFileSync', 'execSync', 'fork', 'spawn', 'spawnSync'];
  refuse(require('node:child_process'), 'child_process.', spawners);
  refuse(require('node:worker_threads'), 'worker_threads.', ['Worker', 'MessageChannel', 'BroadcastChannel']);
  refuse(require('node:net').Socket.prototype, 'net.', ['connect']);
  patch(require('node:net').Socket.prototype, { _read: () => unsupported('net.Socket') });
  refuse(require('node:net').Server.prototype, 'net.', ['listen']);
  refuse(require('node:dgram').Socket.prototype, 'dgram.', ['bind', 'connect', 'send']);
  refuse(require('node:dns'), 'dns.', ['lookup', 'resolve']);
  refuse(require('node:module'), 'module.', ['register']);
  refuse(fs, 'fs.', ['watch', 'watchFile']);
  refuse(globalThis, '', ['fetch', 'WebSocket', 'MessageChannel', 'BroadcastChannel']);

  const { pid: realPid, kill: realKill } = process;
  const pid = 2 ** 22 + 1 + (randomBits() >>> 10); // No real process has such a high number.
  /** @type {Callback} */
  const kill = (target, signal) => (target === pid ? realKill(realPid, signal) : unsupported('process.kill'));
  patch(process, { pid, ppid: 2 ** 22, kill });
}

// The event loop

/** Returns whether Node.js would keep the program running. */
function isAlive() {
  const listens = stdin.readableFlowing || stdin.listenerCount('readable') > 0;
  if ((listens && stdinReferenced && !stdin.destroyed) || waitingReads.length) return true;
  return timeouts.some((timer) => timer.hasRef()) || [...immediates].some((timer) => timer.hasRef());
}

const canDeliver = () => unread.length > 0 && (stdinWantsData || waitingReads.length > 0);

function deliver() {
  const read = waitingReads.shift();
  if (read) return read();
  stdinWantsData = false;
  stdin.push(unread.shift());
}

/** Yields the callbacks in the order of Node.js: timeouts, input, immediates. @returns {Generator<() => void>} */
function* eventLoop() {
  for (let polls = 0; ; ) {
    const due = timeouts[0]?.due ?? Infinity;
    if (due > now && !canDeliver() && (!immediates.size || polls >= POLLS)) {
      nextTurn(immediates.size ? Math.min(due, now + NAP) : due);
      polls = 0;
    }
    for (const start = now; timeouts[0]?.due <= start; ) yield () => timeouts[0].run();
    if (canDeliver()) yield deliver;
    for (const immediate of Array.from(immediates)) {
      if (immediates.has(immediate)) yield () => immediate.close().run();
    }
    polls++;
  }
}

function installEventLoop() {
  const callbacks = eventLoop();
  const step = () => callbacks.next().value();
  /** @type {Callback} */
  const emit = process.emit;
  /** The program sees 'beforeExit' only when it really ends. @type {Callback} */
  process.emit = (event, ...args) => {
    if (event !== 'beforeExit') return emit.call(process, event, ...args);
    const heard = !isAlive() && emit.call(process, event, ...args);
    if (isAlive()) realImmediate(step);
    return heard;
  };
}

installClocks();
installCalendars();
installRandom();
installStreams();
installProcess();
installTimers();
installEventLoop();
require('node:module').syncBuiltinESMExports();
