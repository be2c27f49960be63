/** The TCP transport passes the cluster's suite for transports, and links only the nodes of its cluster. */
import { once } from "node:events";
import { connect } from "node:net";
import {
  decodeShardRequest,
  decodeShardResponse,
  encodeShardRequest,
  encodeShardResponse,
  type Transport,
} from "@khonsu/cluster";
import { type Serve, type TransportNetwork, transportSuite } from "@khonsu/testkit/transport-suite";
import { expect, onTestFinished, test } from "vitest";
import { encodeFrame, type Frame, FrameReader } from "../src/frames.ts";
import { freePorts } from "../src/ports.ts";
import { PORT_OFFSET, TcpTransport, type TcpTransportContext } from "../src/tcp-transport.ts";

const BODY = Buffer.from("a request");

/** Transports that know each other's addresses. Unless a test says otherwise, each echoes its requests. */
class TcpNetwork implements TransportNetwork {
  readonly ports = new Map<number, number>();
  readonly #running = new Map<number, TcpTransport>();

  async open(node: number, given: Partial<TcpTransportContext> = {}): Promise<TcpTransport> {
    const transport = new TcpTransport({
      config: { node, limits: { peerQueueBytes: 2 ** 26 } },
      log: { info() {}, warn() {}, error() {} },
      secret: undefined,
      clusterId: () => "ours",
      messageBytesMax: 2 ** 24,
      onMessage: () => {},
      onCall: async (_from, _channel, body) => body,
      ...given,
    });
    const [port] = await freePorts(1);
    await transport.listen("127.0.0.1", port!);
    this.ports.set(node, port!);
    this.#running.set(node, transport);
    const addresses = new Map([...this.ports].map(([other, port]) => [other, [`127.0.0.1:${port}`]]));
    for (const each of this.#running.values()) each.setPeers(addresses);
    return transport;
  }

  /** The suite asks shards, so the channel of a call names the shard. */
  async start(node: number, serve: Serve): Promise<Transport> {
    const transport = await this.open(node, {
      onCall: async (_from, shard, body) =>
        encodeShardResponse(await serve(+shard, decodeShardRequest(body))),
    });
    return {
      ask: async (to, shard, request) =>
        decodeShardResponse(await transport.call(to, String(shard), encodeShardRequest(request))),
    };
  }

  async stop(node: number): Promise<void> {
    await this.#running.get(node)?.close();
    this.#running.delete(node);
  }

  async dispose(): Promise<void> {
    for (const node of [...this.#running.keys()]) await this.stop(node);
  }
}

function newNetwork(): TcpNetwork {
  const network = new TcpNetwork();
  onTestFinished(() => network.dispose());
  return network;
}

transportSuite({ test, factory: () => new TcpNetwork() });

test("frames are reassembled from pieces of any size", async () => {
  const frames: Frame[] = [0, 1, 5000].map((bytes, number) => ({
    kind: number === 1 ? "response" : "request",
    number: number * 2 ** 40,
    channel: "é".repeat(number),
    body: Buffer.alloc(bytes, number),
  }));
  const stream = Buffer.concat(frames.map(encodeFrame));
  for (const size of [1, 2, 3, 7, 21, 4096, stream.length]) {
    const pieces: Buffer[] = [];
    for (let at = 0; at < stream.length; at += size) pieces.push(stream.subarray(at, at + size));
    expect(await Array.fromAsync(new FrameReader(2 ** 16).read(pieces))).toEqual(frames);
  }
});

test("a connection without a handshake is closed before the node sees it, and others are served", async () => {
  const network = newNetwork();
  const callers: number[] = [];
  const onCall = async (from: number) => Buffer.of(callers.push(from));
  await network.open(1, { onCall });
  const other = await network.open(2);
  const port = network.ports.get(1)! + PORT_OFFSET;
  const request = encodeFrame({ kind: "request", number: 1, channel: "", body: BODY });
  const tooLong = Buffer.of(0, 1, 0, 0);
  const wrongKind = Buffer.from(request).fill(9, 4, 5);
  for (const bytes of [
    request,
    tooLong,
    wrongKind,
    Buffer.from("GET / HTTP/1.1\r\n\r\n"),
    Buffer.alloc(64),
  ]) {
    const socket = connect(port, "127.0.0.1").on("error", () => {});
    socket.resume().write(bytes);
    await new Promise((resolve) => socket.on("close", resolve));
  }
  // This connection sends half a frame and then nothing. It must not block the others.
  const silent = connect(port, "127.0.0.1").on("error", () => {});
  silent.write(Buffer.of(0, 0));
  await once(silent, "connect");
  await other.call(1, "", BODY);
  expect(callers).toEqual([2]);
});

test.each<[string, Partial<TcpTransportContext>, boolean]>([
  ["the same secret", { secret: { texts: ["first"] } }, true],
  ["a new secret beside it", { secret: { texts: ["second", "first"] } }, true],
  ["another secret", { secret: { texts: ["second"] } }, false],
  ["another, optional secret", { secret: { texts: ["second"], isOptional: true } }, false],
  ["no secret", {}, false],
  ["another cluster", { secret: { texts: ["first"] }, clusterId: () => "theirs" }, false],
])("whether a node with %s is linked", async (_name, given, isLinked) => {
  const network = newNetwork();
  const nodes = [await network.open(1, { secret: { texts: ["first"] } }), await network.open(2, given)];
  const calls = await Promise.allSettled([nodes[0]!.call(2, "", BODY), nodes[1]!.call(1, "", BODY)]);
  expect(calls.map(({ status }) => status === "fulfilled")).toEqual([isLinked, isLinked]);
});

test("a changed secret ends the links of nodes that lack it", async () => {
  const network = newNetwork();
  const secret = { texts: ["first"] };
  const [first, second] = [await network.open(1, { secret }), await network.open(2, { secret })];
  expect(await second.call(1, "", BODY)).toEqual(BODY);
  first.renewSecret({ texts: ["second"] });
  await expect(second.call(1, "", BODY)).rejects.toThrow();
  second.renewSecret({ texts: ["second"] });
  await expect.poll(() => second.isLinked(1), { timeout: 60_000 }).toBe(true);
});
