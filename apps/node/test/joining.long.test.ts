/**
 * Tests `khonsu start --join`: the cluster secret authenticates a node, even if the cluster uses TLS or
 * disables its pages.
 */
import { readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { connectCluster } from "@khonsu/transport-connect";
import { afterAll, afterEach, beforeEach, expect, test, vi } from "vitest";
import { makeCa, signedBy } from "../../../packages/transport-connect/test/helpers/certificates.ts";
import { announce, announceNode } from "../src/home/running-nodes.ts";
import { freePorts } from "../src/launcher/free-ports.ts";
import { SecretReloader } from "../src/node/security/secret-reloader.ts";
import { openChosenNode, type StartChoice } from "../src/start/choose-node.ts";
import { clusterToJoin } from "../src/start/joining.ts";
import { CONFIG_FILE, createNode } from "../src/start/node-folder.ts";
import type { OpenedNode } from "../src/start/open-node.ts";
import { welcome } from "../src/start/welcome.ts";
import { TemporaryDirectory } from "../src/temporary-directory.ts";
import { sampleStatus } from "./page/sample-status.ts";

const directory = new TemporaryDirectory("khonsu-joining-");
const place = (name: string) => join(directory.path, name);
const running: OpenedNode[] = [];

beforeEach((context) => vi.stubEnv("KHONSU_HOME", place(`home-${context.task.id}`)));
afterEach(async () => {
  vi.unstubAllEnvs();
  vi.restoreAllMocks();
  await Promise.all(running.splice(0).map(({ node }) => node.stop({ force: true })));
});
afterAll(() => directory[Symbol.dispose]());

async function start(choice: Partial<StartChoice>): Promise<OpenedNode> {
  const any = { data: undefined, join: undefined, host: undefined, port: undefined, settings: [] };
  const opened = await openChosenNode({ ...any, ...choice });
  running.push(opened);
  return opened;
}

test("a node joins with the secret that the first one has generated, and needs it only once", async () => {
  const first = await start({ data: place("a1") });
  const file = join(place("a1"), "cluster.secret");
  if (process.platform !== "win32") expect(statSync(file).mode & 0o777).toBe(0o600);
  const target = { join: first.node.address, data: place("a2") };
  await expect(start(target)).rejects.toMatchObject({
    code: "KHONSU_PEER_UNAUTHENTICATED",
    message: expect.stringMatching(/The new node has no cluster secret.*KHONSU_SECRET/),
  });
  vi.stubEnv("KHONSU_SECRET", readFileSync(file, "utf8").trim());
  const second = await start(target);
  await second.node.ready();
  expect(
    second.node
      .status()
      .members.map(({ link }) => link)
      .toSorted(),
  ).toEqual(["self", "up"]);
  await second.node.stop({ force: true });
  vi.stubEnv("KHONSU_SECRET", undefined);
  const again = await start(target);
  await again.node.ready();
  // The node reloads its file, which it could not do if the secret were only in the environment.
  expect(again.config).toMatchObject({ secretFile: join(place("a2"), "cluster.secret") });
  expect(second.config.secret).toBeUndefined();
});

test("a secret that is given later is kept, and the file of a running node is not changed", async () => {
  const file = join(place("e1"), "cluster.secret");
  const first = await start({ data: place("e1") });
  const made = readFileSync(file, "utf8");
  vi.stubEnv("KHONSU_SECRET", "another-secret-of-a-cluster");
  await expect(start({ data: place("e1") })).rejects.toMatchObject({ code: "KHONSU_STORAGE_LOCKED" });
  expect(readFileSync(file, "utf8")).toBe(made);
  await first.node.stop({ force: true });
  const again = await start({ data: place("e1") });
  expect(again.secret?.texts).toEqual(["another-secret-of-a-cluster"]);
  expect(readFileSync(file, "utf8")).toBe("another-secret-of-a-cluster\n");
  await again.node.stop({ force: true });
  // While a secret is replaced, the variable has both.
  vi.stubEnv("KHONSU_SECRET", "another-secret-of-a-cluster,the-next-secret-of-it");
  await start({ data: place("e1") });
  expect(readFileSync(file, "utf8")).toBe("another-secret-of-a-cluster\nthe-next-secret-of-it\n");
});

test("a secret that is replaced in the files of running nodes applies to them and to joining nodes", async () => {
  const renewals = vi.spyOn(SecretReloader.prototype, "start");
  const first = await start({ data: place("f1") });
  const [old] = first.secret!.texts;
  const second = await start({ join: first.node.address, data: place("f2"), settings: [`secret=${old}`] });
  await second.node.ready();
  const use = async (...texts: readonly string[]) => {
    for (const folder of ["f1", "f2"]) writeFileSync(join(place(folder), "cluster.secret"), texts.join("\n"));
    // A change is applied at the second check.
    const contexts = renewals.mock.contexts as SecretReloader[];
    for (const renewal of [...contexts, ...contexts]) await renewal.check();
  };
  const renewed = "the-next-secret-of-the-cluster";
  for (const texts of [[old!, renewed], [renewed, old!], [renewed]]) await use(...texts);
  const links = () => first.node.status().members.map(({ link }) => link);
  await expect.poll(links).toEqual(["self", "up"]);
  const { address } = first.node;
  await expect(clusterToJoin(address, { secret: { texts: [old!] } })).rejects.toThrow(
    "has a different cluster secret",
  );
  expect(await clusterToJoin(address, { secret: { texts: [renewed] } })).toMatchObject({ freeNumber: 3 });
});

test("on one machine a node inherits the security settings of the one that it joins", async () => {
  writeFileSync(place("tokens.json"), '{ "tokens": [{ "name": "a", "token": "0123456789abcdef" }] }');
  const settings = [`tokens=${place("tokens.json")}`, "pages=nobody"];
  const first = await start({ data: place("b1"), settings });
  const { address, node } = first.node;
  const { clusterId } = first.node.status();
  announce({ node, address, clusterId, data: first.folder, startedAt: 1 });
  const second = await start({ join: true });
  await second.node.ready();
  expect(second.config).toMatchObject({ tokens: place("tokens.json"), pages: "nobody" });
  expect(second.node.node).toBe(2);
});

test("a node joins a cluster that uses TLS and disables its pages", async () => {
  const authority = await makeCa("nodes");
  const { certificate, key } = await signedBy(authority);
  const files = { "nodes.pem": authority.certificate, "node.pem": certificate, "node.key": key };
  for (const [name, text] of Object.entries(files)) writeFileSync(place(name), text);
  const tls = [
    `tls.certificate=${place("node.pem")}`,
    `tls.key=${place("node.key")}`,
    `tls.peerCa=${place("nodes.pem")}`,
  ];
  const first = await start({ data: place("c1"), settings: [...tls, "pages=nobody"] });
  const target = { join: first.node.address, data: place("c2") };
  const secret = `secret=${first.secret!.texts[0]}`;
  await expect(start({ ...target, settings: [secret] })).rejects.toThrow("If the cluster uses TLS");
  const second = await start({ ...target, settings: [secret, ...tls] });
  await second.node.ready();
  await second.node.stop({ force: true });
  // The node's configuration keeps the settings that it was created with. A new secret replaces the stored
  // one.
  await first.node.stop({ force: true });
  vi.stubEnv("KHONSU_SECRET", "the-next-secret-of-the-cluster");
  // Another program may have taken the port of the node meanwhile.
  const again = await start({ data: place("c1") });
  const other = await start({ join: again.node.address, data: place("c2") });
  await Promise.all([again, other].map(({ node }) => node.ready()));
});

test("a node is not created with a file that it cannot use", async () => {
  const data = place("g1");
  const settings = [`tokens=${place("missing.json")}`];
  await expect(start({ data, settings })).rejects.toMatchObject({ code: "KHONSU_TOKENS_INVALID" });
  await (await start({ data })).node.ready();
});

test("nodes that have all moved find each other through --join, as at their first join", async () => {
  const [port] = await freePorts(1);
  const first = await start({ data: place("h1") });
  vi.stubEnv("KHONSU_SECRET", first.secret!.texts[0]);
  const names = ["h2", "h3"].map(place);
  for (const data of names) await (await start({ join: first.node.address, data })).node.ready();
  const { length } = running;
  await Promise.all(running.splice(0).map(({ node }) => node.stop({ force: true })));
  expect(length).toBe(3);
  const moved = await start({ data: place("h1"), port: port! });
  // The node waits for the others, but commands still find it.
  announceNode(moved);
  const others = [];
  for (const data of names) {
    const [own] = await freePorts(1);
    others.push(await start({ join: true, data, port: own! }));
  }
  await Promise.all([moved, ...others].map(({ node }) => node.ready()));
});

test("a node joins a cluster without a secret, like those that older releases created", async () => {
  const guards = {};
  const listen = { host: "127.0.0.1", port: 50_052 };
  await createNode(place("d1"), { node: 1, cluster: "old", ...listen, join: undefined, guards });
  const first = await start({ data: place("d1") });
  await first.node.ready();
  const second = await start({ join: first.node.address, data: place("d2") });
  await second.node.ready();
  expect(readFileSync(join(place("d2"), CONFIG_FILE), "utf8")).not.toContain("secret");
});

test("the output has the command that joins from another machine", () => {
  const status = sampleStatus(3);
  const listen = { host: "10.0.0.1", port: 50_052 };
  const parts = { command: "khonsu", status, folder: "/f", isFound: true, config: { listen } };
  const secret = { texts: ["the-secret"] };
  const join = `khonsu start --join ${status.address}`;
  const withSecret =
    process.platform === "win32" ? `"the-secret"; ${join}` : `KHONSU_SECRET=the-secret ${join}`;
  expect(welcome({ ...parts, secret })).toContain(withSecret);
  expect(welcome({ ...parts, secret })).toContain("can read and write;");
  expect(welcome({ ...parts, secret: undefined })).toContain("can read, write and join");
  const tls = { certificate: "c", key: "k", peerCa: "p", clientCa: "a" };
  const guarded = welcome({ ...parts, secret, config: { listen, tls, tokens: "t" } });
  expect(guarded).toContain("need --ca, --certificate, --key, --token-file as well");
  expect(guarded).toContain(`${join} --set tls.certificate=`);
  expect(guarded).not.toContain("Access");
  const local = { listen: { ...listen, host: "127.0.0.1" } };
  expect(welcome({ ...parts, secret, config: local })).not.toContain("the-secret");
  expect(welcome({ ...parts, secret })).toMatch(/Status +http:.*\n(.*\n)*.*khonsu status/);
  const closed = welcome({ ...parts, secret, config: { listen, pages: "nobody" } });
  expect(closed).toContain("Status  disabled");
  expect(closed).not.toContain("khonsu status");
});

test("the command that joins from another machine has the client authentication settings", () => {
  const tls = { certificate: "c", key: "k", peerCa: "p", clientCa: "a" };
  const config = { listen: { host: "10.0.0.1" }, tls, tokens: "t", pages: "nobody" } as const;
  const parts = { command: "khonsu", status: sampleStatus(1), folder: "f", isFound: true, secret: undefined };
  expect(welcome({ ...parts, config })).toMatch(/start --join .*tls\.clientCa=\S+ --set pages=nobody\n/);
});

test("a node joins a cluster with mutual TLS and tokens, given only its own certificate", async () => {
  const [nodes, clients] = [await makeCa("nodes"), await makeCa("clients")];
  const write = (name: string, text: string) => {
    writeFileSync(place(name), text);
    return place(name);
  };
  const own = async (name: string) => {
    const { certificate, key } = await signedBy(nodes, name);
    return [`tls.certificate=${write(`${name}.pem`, certificate)}`, `tls.key=${write(`${name}.key`, key)}`];
  };
  const token = "0123456789abcdef";
  const shared = [
    `tls.peerCa=${write("peers.pem", nodes.certificate)}`,
    `tls.clientCa=${write("clients.pem", clients.certificate)}`,
    `tokens=${write("both.json", JSON.stringify({ tokens: [{ name: "a", token }] }))}`,
  ];
  const first = await start({ data: place("m1"), settings: [...(await own("m1")), ...shared] });
  await first.node.ready();
  announceNode(first);
  const second = await start({ join: true, settings: await own("m2") });
  await second.node.ready();
  const { certificate, key } = await signedBy(clients);
  const [addresses, ca] = [[second.node.address], nodes.certificate];
  const refused = { code: "KHONSU_UNAUTHENTICATED" };
  await expect(connectCluster({ addresses, token, tls: { ca } })).rejects.toMatchObject(refused);
  await expect(connectCluster({ addresses, tls: { ca, certificate, key } })).rejects.toMatchObject(refused);
  await using client = await connectCluster({ addresses, token, tls: { ca, certificate, key } });
  expect(await client.transact((tx) => tx.has("a"))).toBe(false);
});
