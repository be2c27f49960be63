/**
 * `khonsu certificates`: nodes and clients accept one another's certificates, and existing ones are replaced
 * only on request.
 */
import { X509Certificate } from "node:crypto";
import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { connectCluster } from "@khonsu/transport-connect";
import { tableFromArrays } from "apache-arrow";
import { afterAll, beforeAll, expect, test } from "vitest";
import { parse } from "yaml";
import { clientOf, nodeOf } from "../src/certificates/holders.ts";
import { freePorts } from "../src/launcher/free-ports.ts";
import { startNode } from "../src/server/start-node.ts";
import { TemporaryDirectory } from "../src/temporary-directory.ts";
import { CALM } from "./node/calm.ts";
import { quickKhonsu } from "./quick-khonsu.ts";

const directory = new TemporaryDirectory("khonsu-certificates-");
const folder = join(directory.path, "made");
const textOf = (name: string) => readFileSync(join(folder, name), "utf8");
let printed: string;

beforeAll(async () => {
  const nodes = ["--node", "1=10.0.0.1,db-1.example", "--node", "2=[fd00::2]:50053"];
  const made = await quickKhonsu({}, "certificates", folder, ...nodes, "--client", "loader");
  expect(made).toMatchObject({ status: 0, stderr: "" });
  printed = made.stdout;
});
afterAll(() => directory[Symbol.dispose]());

test("two nodes and a client authenticate each other with the certificates and the printed settings", async () => {
  const sections = printed.split("\n\n").filter((text) => text.includes("\ntls:"));
  const ports = await freePorts(2);
  const bootstrap = ports.map((port, i) => ({ node: i + 1, address: `127.0.0.1:${port}` }));
  const nodes = await Promise.all(
    bootstrap.map(({ node }, i) => {
      const paths = Object.entries(parse(sections[i]!).tls).map(([name, file]) => [
        name,
        join(folder, String(file)),
      ]);
      const tls = Object.fromEntries(paths);
      const data = join(directory.path, `node-${node}`);
      const listen = { port: ports[i]! };
      return startNode({
        ...CALM,
        cluster: "certified",
        log: { level: "silent" },
        node,
        bootstrap,
        data,
        listen,
        tls,
      });
    }),
  );
  try {
    await Promise.all(nodes.map((node) => node.ready()));
    const addresses = bootstrap.map(({ address }) => address);
    const ca = textOf("nodes-authority.pem");
    const tls = { ca, certificate: textOf("client-loader.pem"), key: textOf("client-loader.key") };
    await using client = await connectCluster({ addresses, tls });
    await client.transact((tx) => tx.write("a", tableFromArrays({ n: [1] })));
    await expect(
      connectCluster({ addresses, tls: { ca } }).then(async (other) => {
        await using _ = other;
        await other.transact((tx) => tx.read("a"));
      }),
    ).rejects.toMatchObject({ code: "KHONSU_UNAUTHENTICATED" });
  } finally {
    await Promise.all(nodes.map((node) => node.stop({ force: true })));
  }
});

test("private keys are readable only by their owner, and certificates have their hosts and expiry", () => {
  for (const name of readdirSync(folder)) {
    if (name.endsWith(".key"))
      expect([name, statSync(join(folder, name)).mode & 0o777]).toEqual([name, 0o600]);
  }
  const { subjectAltName, validTo } = new X509Certificate(textOf("node-2.pem"));
  expect(subjectAltName).toMatch(/FD00:0:0:0:0:0:0:2.*DNS:localhost/i);
  expect(printed).toContain(`valid until ${new Date(validTo).toISOString().slice(0, 10)}, for fd00::2`);
  expect(new X509Certificate(textOf("client-loader.pem")).subjectAltName).toBeUndefined();
});

test("nothing is replaced without --renew, and renewing keeps the CAs and the hosts", async () => {
  const before = Object.fromEntries(readdirSync(folder).map((name) => [name, textOf(name)]));
  const again = await quickKhonsu({}, "certificates", folder, "--node", "3=10.0.0.3", "--client", "loader");
  expect(again.status).toBe(1);
  expect(again.stderr).toContain("client-loader in");
  expect(Object.fromEntries(readdirSync(folder).map((name) => [name, textOf(name)]))).toEqual(before);
  expect(await quickKhonsu({}, "certificates", folder, "--renew", "--days", "30")).toMatchObject({
    status: 0,
  });
  for (const [name, text] of Object.entries(before))
    expect([name, textOf(name) === text]).toEqual([name, name.includes("authority")]);
  const renewed = new X509Certificate(textOf("node-1.pem"));
  expect(renewed.checkHost("db-1.example")).toBe("db-1.example");
  expect(renewed.verify(new X509Certificate(before["nodes-authority.pem"]!).publicKey)).toBe(true);
});

test("a configuration's nodes get certificates, and mistakes are reported before anything is written", async () => {
  const config = join(directory.path, "khonsu.yaml");
  const bootstrap = [{ node: 7, address: "db-7.example:50058" }];
  writeFileSync(config, JSON.stringify({ node: 7, cluster: "c", data: "d", bootstrap }));
  const other = join(directory.path, "other");
  expect(await quickKhonsu({}, "certificates", other, "--config", config)).toMatchObject({ status: 0 });
  expect(readdirSync(other)).toContain("node-7.pem");
  const empty = join(directory.path, "empty");
  mkdirSync(empty);
  const twice = ["--client", "a", "--client", "a"];
  expect(await quickKhonsu({}, "certificates", empty, ...twice)).toMatchObject({ status: 1, stdout: "" });
  expect(await quickKhonsu({}, "certificates", empty, "--node", "1")).toMatchObject({
    status: 2,
    stdout: "",
  });
  expect(readdirSync(empty)).toEqual([]);
  for (const text of ["1", "0=a", "1=a b", "1=", "x=a", "1=-a"]) expect(nodeOf(text)).toBeUndefined();
  for (const text of ["../x", "", "a/b", ".a"]) expect(clientOf(text)).toBeUndefined();
});
