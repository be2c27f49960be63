import { create } from "@bufbuild/protobuf";
import { expect, onTestFinished, test, vi } from "vitest";
import { ManualClock } from "../../test/helpers/manual-clock.ts";
import { TransportError } from "../errors.ts";
import { DescribeResponseSchema, type ExchangeRequest } from "../gen/khonsu/client/v1/client_pb.ts";
import { ExchangeLink } from "./exchange-link.ts";

const description = create(DescribeResponseSchema, { waitsMax: 9, questionsMax: 9, questionBytesMax: 99 });
const LINK = { address: "a:1", description, onEnd: () => {} };
const POLL = { shard: 0, body: new Uint8Array(1), timeoutMs: 15_000, isWait: true, isSent: false };

test("an idle long poll gets its reply, although busy ones keep replacing their shared request", async () => {
  const runtime = Object.assign(new ManualClock(), { random: () => 0.5 });
  const open = { now: 0, max: 0 };
  /** The node replies to the first request after ten seconds, and to the others after two. */
  async function* exchange({ questions }: ExchangeRequest, { signal }: { signal: AbortSignal }) {
    const began = runtime.now();
    const end = () => void open.now--;
    open.max = Math.max(open.max, ++open.now);
    signal.addEventListener("abort", end);
    for (const { number } of questions.toReversed()) {
      const leftMs = began + (number === 1 ? 10_000 : 2000) - runtime.now();
      await new Promise<void>((resolve) => runtime.schedule(leftMs, resolve));
      signal.throwIfAborted();
      yield { replies: [{ number, reply: { case: "answer", value: Uint8Array.of(number) } }] };
    }
    signal.removeEventListener("abort", end);
    end();
  }
  const link = new ExchangeLink({ ...LINK, client: { exchange } as never, runtime });
  const poll = () => link.call(POLL, 18_000);
  let idle: unknown;
  const settle = (result: unknown) => {
    idle = result;
  };
  poll().then(settle, settle);
  const keepPolling = () => void poll().then(keepPolling);
  keepPolling();
  while (idle === undefined && runtime.now() < 60_000) {
    await new Promise(setImmediate);
    runtime.pass(500);
  }
  expect([idle, open.max]).toEqual([Uint8Array.of(1), 2]);
  expect(runtime.now()).toBeLessThan(25_000);
});

test("closing a link to a silent node ends all its HTTP requests", async () => {
  const runtime = Object.assign(new ManualClock(), { random: () => 0.5 });
  const signals: AbortSignal[] = [];
  async function* exchange(_: ExchangeRequest, { signal }: { signal: AbortSignal }) {
    signals.push(signal);
    yield await new Promise(() => {});
  }
  const link = new ExchangeLink({ ...LINK, client: { exchange } as never, runtime });
  for (let i = 0; i < 3; i++) {
    link.call(POLL, 18_000).catch(() => {});
    await new Promise(setImmediate);
    runtime.pass(10_000);
  }
  link.close(new TransportError("KHONSU_TRANSPORT_CLOSED", "closed"));
  expect(signals.map(({ aborted }) => aborted)).toEqual([true, true, true]);
});

test("a WebSocket that could not be opened is tried again, less and less often", async () => {
  const runtime = Object.assign(new ManualClock(), { random: () => 0.5 });
  const attempts: number[] = [];
  class FailingSocket {
    onerror: (() => void) | null = null;
    constructor() {
      attempts.push(runtime.now());
      queueMicrotask(() => this.onerror?.());
    }
    close(): void {}
  }
  vi.stubGlobal("WebSocket", FailingSocket);
  onTestFinished(() => void vi.unstubAllGlobals());
  async function* exchange({ questions }: ExchangeRequest) {
    yield {
      replies: questions.map(({ number }) => ({ number, reply: { case: "answer", value: POLL.body } })),
    };
  }
  const socket = { address: "a:1", authorization: () => undefined };
  const link = new ExchangeLink({ ...LINK, client: { exchange } as never, runtime, socket });
  const began = runtime.now();
  for (let i = 0; i < 20; i++) {
    expect(await link.call(POLL, 18_000)).toEqual(POLL.body);
    runtime.pass(5000);
  }
  expect(attempts.map((at) => at - began)).toEqual([0, 15_000, 45_000]);
});
