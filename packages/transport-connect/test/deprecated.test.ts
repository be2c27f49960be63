/** Tests that the former names of options still take effect through the main entry point. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { DEFAULT_CLIENT_TIMEOUTS, fromPatience, resolveTimeouts } from "../src/clients/remote-cluster.ts";
import * as former from "../src/index.ts";
import { makeCa, signedBy, type TestCa } from "./helpers/certificates.ts";
import { bytes, text, until } from "./helpers/nodes.ts";

async function identityOf(signer: TestCa, trusted: TestCa): Promise<former.TlsIdentity> {
  const { certificate, key } = await signedBy(signer);
  return { certificate, key, peerAuthority: trusted.certificate };
}

async function start(node: number, tls?: former.TlsIdentity) {
  const events: former.PeerEvent[] = [];
  const network = new former.PeerNetwork({
    identity: () => ({ clusterId: "test", node, incarnation: 1 }),
    onMessage: () => {},
    onAsk: async (_from, channel, body) => (channel === "echo" ? body : new Promise(() => {})),
    onEvent: (event) => events.push(event),
    limits: { ...former.DEFAULT_PEER_LIMITS, asksMax: 1, askTimeoutMs: 5, courtesyMs: 1 },
    tls,
  });
  const server = await former.startServer({ routes: network.routes, tls });
  onTestFinished(() => {
    network.close();
    return server.stop(100);
  });
  const dial = (to: { node: number; server: former.RunningServer }) =>
    network.setPeers(new Map([[to.node, `127.0.0.1:${to.server.port}`]]));
  return { node, network, server, events, dial };
}

test("onAsk, ask and the former limits of peers", async () => {
  const [one, two] = [await start(1), await start(2)];
  one.dial(two);
  expect(text(await one.network.ask(2, "echo", bytes("hello"), 60_000))).toBe("hello");
  const [first, second] = await Promise.allSettled([1, 2].map(() => one.network.ask(2, "never", bytes(""))));
  expect(first).toMatchObject({ reason: { message: "Node 2 did not answer within 5 ms" } });
  expect(second).toMatchObject({ reason: { code: "KHONSU_OVERLOADED" } });
});

test("peerAuthority admits only its own nodes, also after a renewal", async () => {
  const [ours, theirs] = [await makeCa("ours"), await makeCa("theirs")];
  const tls = await identityOf(ours, ours);
  const [member, stranger] = [await start(1, tls), await start(2, await identityOf(theirs, ours))];
  const called = await start(3, tls);
  called.server.renewTls(tls);
  member.network.renewTls(tls);
  member.dial(called);
  stranger.dial(called);
  await until(() => member.events.length > 0 && stranger.events.length > 0);
  expect([member.events[0]!.kind, stranger.events[0]!.kind]).toEqual(["up", "down"]);
});

test("certificates from files have the former names", async () => {
  const ca = await makeCa("ours");
  const identity = { ...(await identityOf(ca, ca)), clientAuthority: ca.certificate };
  const directory = mkdtempSync(join(tmpdir(), "khonsu-tls-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  for (const [name, pem] of Object.entries(identity)) writeFileSync(join(directory, name), pem!);
  const read = await former.readTlsFiles({
    certificateFile: join(directory, "certificate"),
    keyFile: join(directory, "key"),
    peerAuthorityFile: join(directory, "peerAuthority"),
    clientAuthorityFile: join(directory, "clientAuthority"),
  });
  expect(read).toEqual(identity);
  expect([...former.expiriesOf(read).keys()]).toEqual(["certificate", "peerAuthority", "clientAuthority"]);
});

test("the former limits of clients", () => {
  expect(former.DEFAULT_CLIENT_LIMITS).toMatchObject({ questionsMax: 1024, questionsTotalMax: 16_384 });
  const routesWith = (limits: Partial<former.ClientLimits>) => () =>
    former.clientRoutes({ shards: {}, limits } as former.ClientRoutesOptions);
  expect(routesWith(former.DEFAULT_CLIENT_LIMITS)).not.toThrow();
  expect(routesWith({ questionsMax: 0 })).toThrow("callsMax must be an integer");
});

test("patience sets the timeouts, and one that is undefined has its default", () => {
  const patience: object = { answerMs: 7, totalMs: undefined };
  expect(resolveTimeouts(fromPatience(patience))).toEqual({ ...DEFAULT_CLIENT_TIMEOUTS, responseMs: 7 });
});
