/** Tests the cluster secret, which the nodes of each link prove to each other (WIRE-12). */
import { create, toBinary } from "@bufbuild/protobuf";
import { afterEach, expect, test } from "vitest";
import {
  LinkRequestSchema,
  LinkResponseSchema,
  PeerService,
  WelcomeSchema,
} from "../src/gen/khonsu/peer/v1/peer_pb.ts";
import { fetchIntroduction, type PeerEvent, startServer } from "../src/internal.ts";
import { Transcript } from "../src/peers/cluster-secret.ts";
import {
  bytes,
  introduce,
  startNode,
  stateOf,
  stopAll,
  type TestNode,
  text,
  until,
  up,
} from "./helpers/nodes.ts";
import { codeOf, hello, LINK_ID, type RawLink, rawClient, rawLink, refusalOf } from "./helpers/raw-peer.ts";

afterEach(stopAll);

const secret = { texts: ["a secret of the cluster"] };
const other = { texts: ["the secret of another cluster"] };
const nonce = new Uint8Array(32).fill(5);
const UNAUTHENTICATED = "KHONSU_PEER_UNAUTHENTICATED";

function lastError(from: TestNode, to: TestNode) {
  return from.network.status().find(({ node }) => node === to.node)?.lastError;
}

/** Resolves once both nodes know why they have no link, with the two reasons. */
async function reasons(a: TestNode, b: TestNode): Promise<(string | undefined)[]> {
  const isRefused = (from: TestNode, to: TestNode) =>
    lastError(from, to)?.code === UNAUTHENTICATED && stateOf(from, to) !== "up";
  await until(() => isRefused(a, b) && isRefused(b, a));
  return [lastError(a, b)?.message, lastError(b, a)?.message];
}

test("nodes with the same secret prove it to each other, whichever dials", async () => {
  const [a, b] = [await startNode(1, { secret }), await startNode(2, { secret })];
  introduce(a, b);
  await up(a, b);
  expect(text(await b.network.call(1, "shard", bytes("?")))).toBe("1 to 2: shard ?");
  expect([a, b].map(({ network }) => network.status()[0]!.link?.knowsSecret)).toEqual([true, true]);
});

test("a node with a different secret or none is rejected, and both sides report the reason", async () => {
  const a = await startNode(1, { secret });
  const wrong = await startNode(2, { secret: other });
  introduce(a, wrong);
  for (const reason of await reasons(a, wrong))
    expect(reason).toMatch(/^Node [12] has a different cluster secret than node [12]$/);
  await wrong.stop();
  const without = await startNode(2);
  introduce(a, without);
  const none = "Node 2 has no cluster secret, and node 1 links only with nodes that have it";
  await until(() => lastError(a, without)?.message === none);
  expect(await reasons(a, without)).toEqual([none, none]);
  expect(a.events).toContainEqual(expect.objectContaining({ kind: "refused", code: UNAUTHENTICATED }));
});

test("while a cluster introduces a secret, nodes without one may connect, but not those with a different one", async () => {
  const changing = { ...secret, isOptional: true };
  const [a, b] = [await startNode(1, { secret: changing }), await startNode(2, { secret: changing })];
  const [without, wrong] = [
    await startNode(3),
    await startNode(4, { secret: { ...other, isOptional: true } }),
  ];
  introduce(a, b, without);
  await up(a, b, without);
  expect(a.network.status().map(({ link }) => link?.knowsSecret)).toEqual([true, false]);
  // The last step: nodes that require the secret connect to those that do not require it yet.
  const strict = await startNode(5, { secret });
  introduce(a, strict);
  await up(a, strict);
  introduce(a, wrong);
  await reasons(a, wrong);
});

test("a secret is rotated without interruption: each node accepts both, then proves the new one", async () => {
  const [first, second] = ["the first secret", "the second secret"];
  const steps = [[first], [first, second], [second, first], [second]];
  for (const [i, texts] of steps.slice(1).entries()) {
    const [a, b] = [
      await startNode(1, { secret: { texts } }),
      await startNode(2, { secret: { texts: steps[i]! } }),
    ];
    introduce(a, b);
    await up(a, b);
    // The other node dials as well.
    const c = await startNode(3, { secret: { texts } });
    introduce(b, c);
    await up(b, c);
    await stopAll();
  }
});

/** Settles when the link has ended. Rejects if the node gives a reason. */
async function endOf(link: RawLink): Promise<void> {
  while ((await link.hear()) !== undefined);
}

function isEnded(event: PeerEvent): boolean {
  return "message" in event && event.message.includes("no longer accepted");
}

test("rotating the secret at run time closes only links that have not proved one of its values", async () => {
  const [first, second] = ["the first secret", "the second secret"];
  const nodes = [await startNode(1), await startNode(2)] as const;
  const [a, b] = nodes;
  introduce(a, b);
  await up(a, b);
  /**
   * How many links a node has closed so far because of their secret, and whether the current link has proved
   * it.
   */
  const after = async (...texts: readonly (string | undefined)[]) => {
    const accepted = texts.filter((text) => text !== undefined);
    for (const { network } of nodes)
      network.renewSecret({ texts: accepted, isOptional: accepted.length < texts.length });
    await up(a, b);
    const ended = nodes.flatMap(({ events }) => events.filter((event) => isEnded(event)));
    return { ended: ended.length, knowsSecret: a.network.status()[0]!.link?.knowsSecret };
  };
  expect(await after(first, undefined)).toEqual({ ended: 0, knowsSecret: false });
  const { ended, knowsSecret } = await after(first);
  expect([ended > 0, knowsSecret]).toEqual([true, true]);
  expect(await after(first, second)).toEqual({ ended, knowsSecret });
  expect(await after(second, first)).toEqual({ ended, knowsSecret });
  expect((await after(second)).ended).toBeGreaterThan(ended);
  expect(() => a.network.renewSecret({ texts: [] })).toThrow("has no value");
  a.network.renewSecret(other);
  await reasons(a, b);
});

test("a changed secret also closes a replaced link that stays open for its pending requests", async () => {
  const b = await startNode(2);
  const a = await startNode(1, { limits: { heartbeatMs: 60_000 } });
  a.network.setPeers(new Map([[2, b.address]]));
  await until(() => stateOf(a, b) === "up");
  // Of two links, the one dialled by the lower-numbered node is used.
  const second = rawLink(a.address);
  second.say(hello({ node: 2 }));
  expect((await second.hear())!.welcome).toMatchObject({ node: 1 });
  a.network.renewSecret(secret);
  await endOf(second);
  expect(a.network.status()).toMatchObject([{ node: 2, links: 1 }]);
});

test("a node that requires the secret disconnects from a server that asks for no proof, like an older release", async () => {
  const respond = async function* () {
    yield { welcome: create(WelcomeSchema, { protocol: 2, clusterId: "test", node: 2, incarnation: 1n }) };
  };
  const older = await startServer({
    routes: (router) => router.service(PeerService, { link: respond, bulk: async function* () {} }),
  });
  const a = await startNode(1, { secret });
  a.network.setPeers(new Map([[2, `127.0.0.1:${older.port}`]]));
  await until(() => a.network.status()[0]!.lastError !== undefined);
  expect(a.network.status()[0]).toMatchObject({ link: undefined, lastError: { code: UNAUTHENTICATED } });
  await older.stop(0);
});

test("WIRE-12: a server that has received a proof but cannot give its own gets no link", async () => {
  const respond = async function* () {
    yield { challenge: nonce };
    yield { welcome: create(WelcomeSchema, { protocol: 2, clusterId: "test", node: 2, incarnation: 1n }) };
    yield { proof: new Uint8Array(32) };
  };
  const fake = await startServer({
    routes: (router) => router.service(PeerService, { link: respond, bulk: async function* () {} }),
  });
  const a = await startNode(1, { secret });
  a.network.setPeers(new Map([[2, `127.0.0.1:${fake.port}`]]));
  await until(() => a.network.status()[0]!.lastError !== undefined);
  expect(a.network.status()[0]).toMatchObject({
    links: 0,
    lastError: { code: UNAUTHENTICATED, message: "Node 2 has a different cluster secret than node 1" },
  });
  await fake.stop(0);
});

test("WIRE-12: a node proves the secret once per link, and not to a server that asks again", async () => {
  const proofs: Uint8Array[] = [];
  const asking = async function* (requests: AsyncIterable<{ readonly proof: Uint8Array }>) {
    for await (const { proof } of requests) {
      if (proof.length > 0) proofs.push(proof);
      yield { challenge: nonce };
    }
  };
  const fake = await startServer({
    routes: (router) => router.service(PeerService, { link: asking, bulk: async function* () {} }),
  });
  const a = await startNode(1, { secret, limits: { backoffMinMs: 10_000, backoffMaxMs: 10_000 } });
  a.network.setPeers(new Map([[2, `127.0.0.1:${fake.port}`]]));
  await until(() => a.network.status()[0]!.lastError !== undefined);
  expect(a.network.status()[0]).toMatchObject({ links: 0, lastError: { code: "KHONSU_FRAME_MALFORMED" } });
  expect(proofs).toHaveLength(1);
  await fake.stop(0);
});

test("a caller that stalls before proving the secret is disconnected after a timeout", async () => {
  const hasty = await startNode(1, { secret, limits: { dialTimeoutMs: 50 } });
  const link = rawLink(hasty.address);
  link.say(hello({ nonce }));
  await expect(endOf(link)).rejects.toSatisfy((error) => codeOf(error) === "KHONSU_PEER_TIMEOUT");
});

test("a joining node times out on a silent server", async () => {
  const silence = Promise.withResolvers<void>();
  const silent = async function* () {
    yield* await silence.promise.then(() => []);
  };
  const server = await startServer({
    routes: (router) => router.service(PeerService, { link: silent, bulk: silent }),
  });
  const asked = fetchIntroduction({ address: `127.0.0.1:${server.port}`, timeoutMs: 50 });
  await expect(asked).rejects.toMatchObject({
    code: "KHONSU_PEER_UNREACHABLE",
    message: expect.stringContaining("no answer within 50 ms"),
  });
  silence.resolve();
  await server.stop(0);
});

test("WIRE-12: a proof from another link or from the other side is rejected, and existing links stay up", async () => {
  const [a, b] = [await startNode(1, { secret }), await startNode(2, { secret })];
  introduce(a, b);
  await up(a, b);
  const attempt = async (prove: (challenge: Uint8Array) => Uint8Array) => {
    const link = rawLink(a.address);
    link.say(hello({ node: 2, nonce }));
    const challenge = (await link.hear())!.challenge;
    expect(challenge).toHaveLength(32);
    link.say({ proof: prove(challenge) });
    const code = await refusalOf(link);
    link.hangUp();
    return code;
  };
  const seen: Uint8Array[] = [];
  const echo = (challenge: Uint8Array) => {
    seen.push(challenge);
    return challenge;
  };
  expect(await attempt(echo)).toBe(UNAUTHENTICATED);
  expect(await attempt(echo)).toBe(UNAUTHENTICATED);
  expect(await attempt(() => new Uint8Array())).toBe(UNAUTHENTICATED);
  expect(seen[0]).not.toEqual(seen[1]);
  const [first, second] = [new Transcript(bytes("a"), bytes("b")), new Transcript(bytes("a"), bytes("c"))];
  const proof = first.prove("caller", "text");
  expect(first.isProof(proof, "caller", "text")).toBe(true);
  expect(first.isProof(proof, "called", "text")).toBe(false);
  expect(first.isProof(proof, "caller", "texts")).toBe(false);
  expect(second.isProof(proof, "caller", "text")).toBe(false);
  expect(new Transcript(bytes("ab"), bytes("")).isProof(proof, "caller", "text")).toBe(false);
  // A nonce that is too short, and frames without a proof.
  const short = rawLink(a.address);
  short.say(hello({ nonce: new Uint8Array(8) }));
  expect(await refusalOf(short)).toBe("KHONSU_FRAME_MALFORMED");
  expect(a.network.status()).toMatchObject([{ node: 2, links: 1, state: "up" }]);
});

test("WIRE-12: the id of a link, which others may have read, cannot be used to open a second stream on it", async () => {
  const a = await startNode(1, { secret });
  const link = rawLink(a.address);
  const request = hello({ nonce });
  link.say(request);
  const challenge = await link.hear();
  expect(challenge!.challenge).toHaveLength(32);
  const transcript = new Transcript(
    toBinary(LinkRequestSchema, create(LinkRequestSchema, request)),
    toBinary(LinkResponseSchema, challenge!),
  );
  link.say({ proof: transcript.prove("caller", secret.texts[0]!) });
  expect((await link.hear())!.welcome).toMatchObject({ node: 1 });
  expect((await link.hear())!.proof).toHaveLength(32);
  async function* bulk() {
    yield { link: LINK_ID };
  }
  const stranger = rawClient(a.address).bulk(bulk())[Symbol.asyncIterator]();
  await expect(stranger.next()).rejects.toSatisfy((error) => codeOf(error) === "KHONSU_PEER_MISMATCH");
  // The owner of the link, on its own connection, is admitted.
  expect((await link.client.bulk(bulk())[Symbol.asyncIterator]().next()).done).toBe(false);
  link.hangUp();
});

test("a joining node gets the introduction if it knows the secret", async () => {
  const introduction = {
    cluster: "small",
    members: [{ node: 1, address: "a:1" }],
    freeNumber: 4,
    asksClients: true,
  };
  const a = await startNode(1, { secret, introduce: () => introduction });
  const { address } = a;
  expect(await fetchIntroduction({ address, secret })).toEqual({
    ...{ clusterId: "test", node: 1 },
    ...introduction,
  });
  await expect(fetchIntroduction({ address })).rejects.toMatchObject({
    code: UNAUTHENTICATED,
    message: "The new node has no cluster secret, and node 1 links only with nodes that have it",
  });
  await expect(fetchIntroduction({ address, secret: other })).rejects.toMatchObject({
    code: UNAUTHENTICATED,
  });
  expect(a.network.status()).toEqual([]);
  const open = await startNode(2, {
    introduce: () => {
      throw new Error("the node does not know its cluster yet");
    },
  });
  await expect(fetchIntroduction({ address: open.address, secret })).rejects.toMatchObject({
    code: UNAUTHENTICATED,
    message: "Node 2 has no cluster secret, and the new node links only with nodes that have it",
  });
  await expect(fetchIntroduction({ address: open.address })).rejects.toMatchObject({
    code: "KHONSU_PEER_FAILED",
    message: "the node does not know its cluster yet",
  });
  const silent = await startNode(3);
  await expect(fetchIntroduction({ address: silent.address })).rejects.toMatchObject({
    code: "KHONSU_PEER_MISMATCH",
  });
  await silent.stop();
  await expect(fetchIntroduction({ address: silent.address })).rejects.toMatchObject({
    code: "KHONSU_PEER_UNREACHABLE",
  });
});
