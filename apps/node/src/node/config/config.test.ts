/**
 * Tests that a configuration is built from a file, the environment and flags, and that each mistake is
 * reported.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { afterAll, expect, test } from "vitest";
import { jsonSchema, SCHEMA_FILE } from "./json-schema.ts";
import { loadConfig, resolveConfig } from "./load.ts";
import { misspeltVariables } from "./misspelt.ts";
import { SETTINGS, variableOf } from "./overrides.ts";
import { portOf } from "./parts.ts";

const directory = mkdtempSync(join(tmpdir(), "khonsu-config-"));
afterAll(() => rmSync(directory, { recursive: true }));

const SMALL = {
  node: 1,
  cluster: "small",
  data: "data",
  bootstrap: [{ node: 1, address: "127.0.0.1:50052" }],
};

function file(name: string, text: string): string {
  const path = join(directory, name);
  writeFileSync(path, text);
  return path;
}

test("the example is a valid configuration, and states the correct defaults", async () => {
  const example = fileURLToPath(new URL("../../../khonsu.config.example.yaml", import.meta.url));
  const config = await loadConfig({ file: example });
  expect(config).toMatchObject({
    node: 1,
    listen: { host: "127.0.0.1" },
    placement: { shards: 1, replicas: 3, delimiter: "/" },
    timing: { tickMs: 50, electionTicks: 10 },
  });
  expect(config.data).toBe(fileURLToPath(new URL("../../../data/node-1", import.meta.url)));
});

test("JSON and YAML are equivalent, and the JSON Schema matches the code", async () => {
  const json = await loadConfig({ file: file("a.json", JSON.stringify(SMALL)) });
  const yaml = "node: 1\ncluster: small\ndata: data\nbootstrap: [{ node: 1, address: '127.0.0.1:50052' }]\n";
  expect(await loadConfig({ file: file("a.yaml", yaml) })).toEqual(json);
  expect(json.data).toBe(join(directory, "data"));
  expect(JSON.parse(readFileSync(SCHEMA_FILE, "utf8"))).toEqual(JSON.parse(jsonSchema()));
});

const PRETTY = JSON.stringify(SMALL, undefined, 2);

test("a file with CR as line ends gives the same settings as a clean one", async () => {
  const clean = await loadConfig({ file: file("clean.json", PRETTY) });
  expect(await loadConfig({ file: file("cr.json", PRETTY.replaceAll("\n", "\r")) })).toEqual(clean);
});

test.each([
  ["node: 1\n// the first\ncluster: small\n", 2],
  [`// the first\n${PRETTY}`, 1],
  ['{\r  "cluster": "small"\r  "node": 1\r}', 3],
])("the syntax error in %j is reported with its line", async (text, line) => {
  await expect(loadConfig({ file: file("wrong.json", text) })).rejects.toThrow(`YAML (see line ${line})`);
});

test.each([
  ['"data": "data"', '"data": /* here */ "d"', 4],
  ['"data": "data"', '"data":/*here*/"d"', 4],
  ['"data": "data"', '"data": // here\n "d"', 4],
  ['"data": "data"', '"data":\r\n //here\r\n "d"', 5],
  ['"data": "data"', '"data": /* one, or: [two] */ "d"', 4],
  ['"data": "data"', "data: //here\n 'd'", 4],
  ['"data": "data"', '"data": "d" //here\n', 4],
  ['"data": "data"', '"data": null /* none */', 4],
  ['"node": 1,', '"node": 1\n//here\n,', 3],
  ['"node": 1,', '"node": //here\n 1,', 2],
  ['"node": 1,', '"node": /**here*/ 1,', 2],
  ["{", '{\n  // "listen": {},', 2],
  ["{", "/* here */ {", 1],
  ["{", "//here\n{", 1],
  ["]\n}", "]\n} // here", 11],
])("JSON with %j changed to %j is refused for its comment", async (clean, commented, line) => {
  await expect(loadConfig({ file: file("comment.json", PRETTY.replace(clean, commented)) })).rejects.toThrow(
    `(see line ${line}): JSON has no comments`,
  );
});

test.each([
  ["{ data: /var/lib/x, REST }", "/var/lib/x"],
  ['{ "data": //server/my share,\n "node": 1, cluster: small, join: [2@a:1] }', "//server/my share"],
  ["{ data: /*/x/*/y, REST }", "/*/x/*/y"],
  ["{ data: /a //b\n, REST }", "/a //b"],
  ["{ data: 2026//a, REST }", "2026//a"],
  ['{ "data": "/* a */ // b", REST } # // c', "/* a */ // b"],
  ["{ data: '// a', REST }", "// a"],
  ['data: /* a */ "b"\nREST', '/* a */ "b"'],
  ["data: >-\n  // a\n  /* b */\nREST", "// a /* b */"],
])("slashes in the YAML %j are no comment", async (text, data) => {
  const rest = ["node: 1", "cluster: small", "join: [2@a:1]"].join(text.startsWith("{") ? ", " : "\n");
  const config = await loadConfig({ file: file("slashes.yaml", text.replace("REST", rest)) });
  expect(config.data).toBe(resolve(directory, data));
});

test("flags override the environment, which overrides the file", async () => {
  const config = await loadConfig({
    file: file("b.json", JSON.stringify({ ...SMALL, listen: { port: 1, host: "127.0.0.2" } })),
    environment: { KHONSU_LISTEN_PORT: "2", KHONSU_LOG_LEVEL: "debug", KHONSU_CLUSTER: "123", HOME: "/" },
    flags: ["listen.port=3", "retention.snapshotMs=1000"],
  });
  expect(config).toMatchObject({
    cluster: "123",
    listen: { host: "127.0.0.2", port: 3 },
    log: { level: "debug" },
    retention: { snapshotMs: 1000, outcomeMs: 120_000 },
  });
});

test("the module of a flag is looked for in the current directory, and then beside the file", async () => {
  const path = file("module.json", JSON.stringify(SMALL));
  const moduleOf = async (given: string) =>
    (await loadConfig({ file: path, flags: [`app.module=${given}`] })).app?.module;
  expect(await moduleOf("package.json")).toBe(join(process.cwd(), "package.json"));
  expect(await moduleOf("beside.mjs")).toBe(join(path, "..", "beside.mjs"));
});

test("a node with users needs no app, so that it can start without one for a restore", async () => {
  const users = { issuer: "https://login.example", audience: "shop", jwks: "https://login.example/keys" };
  const settings = { ...SMALL, users, tokens: "tokens.json", pages: "clients" };
  expect(await loadConfig({ file: file("users.json", JSON.stringify(settings)) })).toMatchObject({ users });
});

test("addresses to join are a comma-separated list", async () => {
  const { bootstrap: _, ...rest } = SMALL;
  const config = await loadConfig({
    file: file("c.json", JSON.stringify(rest)),
    environment: { KHONSU_JOIN: "1@10.0.0.1:50052, 2@[::1]:50053" },
  });
  expect(config.join).toEqual(["1@10.0.0.1:50052", "2@[::1]:50053"]);
});

test("etcd is chosen in the environment, and its files are relative to the configuration", async () => {
  const consensus = { tls: { ca: "etcd.pem" }, user: "khonsu", passwordFile: "secret" };
  const config = await loadConfig({
    file: file("d.json", JSON.stringify({ ...SMALL, consensus })),
    environment: {
      KHONSU_CONSENSUS_KIND: "etcd",
      KHONSU_CONSENSUS_ENDPOINTS: "10.0.0.7:2379,https://b:2379",
    },
  });
  expect(config.consensus).toEqual({
    kind: "etcd",
    endpoints: ["10.0.0.7:2379", "https://b:2379"],
    prefix: "khonsu",
    user: "khonsu",
    passwordFile: join(directory, "secret"),
    tls: { ca: join(directory, "etcd.pem") },
    leaseSeconds: 3,
    historyMs: 60_000,
  });
});

test("every setting has its own variable", () => {
  const variables = [...SETTINGS.keys()].map(variableOf);
  expect(new Set(variables).size).toBe(variables.length);
  expect(variables).toContain("KHONSU_CHECKPOINTS_RETAIN_ENTRIES");
  expect(SETTINGS.has("bootstrap")).toBe(false);
});

test.each([
  [{ ...SMALL, node: 0 }, /node: /],
  [{ ...SMALL, listen: { port: 70_000 } }, /listen\.port: /],
  [{ ...SMALL, lisen: {} }, /lisen/],
  [{ ...SMALL, advertise: "localhost" }, /advertise: expected "host:port"/],
  [
    { ...SMALL, bootstrap: [{ node: 1, address: "a:99999" }] },
    /bootstrap\.0\.address: the port is above 65535/,
  ],
  [{ ...SMALL, placement: { delimiter: "ab" } }, /placement\.delimiter: expected one ASCII character/],
  [{ ...SMALL, tls: { certificate: "c" } }, /tls\.key: /],
  [{ ...SMALL, tls: { certificate: "c", key: "k", clientCa: "a" } }, /without tls\.peerCa/],
  [{ ...SMALL, bootstrap: [{ node: 2, address: "a:1" }] }, /bootstrap: node 1, this one, is missing/],
  [
    { ...SMALL, bootstrap: [...SMALL.bootstrap, ...SMALL.bootstrap] },
    /bootstrap: node 1 or its address is listed twice/,
  ],
  [{ ...SMALL, bootstrap: undefined }, /exactly one of them/],
  [{ ...SMALL, join: ["2@a:1"] }, /exactly one of them/],
  [{ ...SMALL, bootstrap: undefined, join: ["a:1"] }, /join\.0: expected "node@host:port"/],
  [{ ...SMALL, timing: { tickMs: 1, electionTicks: 4 } }, /timing: .*40 ms/],
  [{ ...SMALL, consensus: { kind: "etcd" } }, /consensus\.endpoints: the members of etcd are needed/],
  [{ ...SMALL, consensus: { endpoints: ["a:1"] } }, /consensus\.endpoints: only etcd has endpoints/],
  [
    { ...SMALL, consensus: { kind: "etcd", endpoints: ["a"] } },
    /consensus\.endpoints\.0: expected "host:port"/,
  ],
  [{ ...SMALL, consensus: { kind: "etcd", endpoints: ["a:1"], user: "u" } }, /one needs the other/],
  [{ ...SMALL, consensus: { kind: "zookeeper" } }, /"zookeeper" is not one of paxos, etcd/],
] as const)("%j is rejected, with the path of the invalid setting", (input, reason) => {
  expect(() => resolveConfig(input as never)).toThrow(
    expect.objectContaining({ code: "KHONSU_CONFIG_INVALID" }),
  );
  expect(() => resolveConfig(input as never)).toThrow(reason);
});

test("a missing file, a file that is neither JSON nor YAML, and an unknown flag are reported", async () => {
  const code = "KHONSU_CONFIG_INVALID";
  const missing = loadConfig({ file: join(directory, "none.json") });
  await expect(missing).rejects.toMatchObject({ code, message: expect.stringContaining("none.json") });
  const broken = loadConfig({ file: file("broken.json", '{"node": ') });
  await expect(broken).rejects.toMatchObject({
    code,
    message: expect.stringContaining("neither JSON nor YAML"),
  });
  await expect(loadConfig({ flags: ["liste.port=1"] })).rejects.toMatchObject({
    code,
    message: expect.stringContaining("listen.port"),
  });
});

test.each([
  [{}, "node: a number is needed, in the file, as KHONSU_NODE or with --set node=…"],
  [{}, "data: a text is needed, in the file"],
  [{ ...SMALL, node: "first" }, 'node: a number is needed, not "first"'],
  [{ ...SMALL, listen: { port: 70_000 } }, "listen.port: 70000 is too large: at most 65535 is possible"],
  [{ ...SMALL, node: 0 }, "node: 0 is too small: at least 1 is needed"],
  [{ ...SMALL, log: { level: "loud" } }, 'log.level: "loud" is not one of trace, debug,'],
  [{ ...SMALL, lisen: {} }, "lisen: there is no such setting: did you mean listen?"],
  [{ ...SMALL, listen: { prot: 1 } }, "listen.prot: there is no such setting: did you mean listen.port?"],
  [{ ...SMALL, port: 1 }, "port: there is no such setting: did you mean listen.port?"],
  [{ ...SMALL, colour: 1 }, /colour: there is no such setting$/m],
  [{ ...SMALL, data: "" }, "data: it must not be empty"],
])("%j is reported in plain words", (input, words) => {
  expect(() => resolveConfig(input as never)).toThrow(words);
});

test.each(["KHONSU_TLS_CLIENT_AUTHORITY", "KHONSU_CONSENSUS_TLS_AUTHORITY"])(
  "the unknown variable %s is refused, so that no node runs without its CA",
  async (variable) => {
    const environment = { KHONSU_TLS_SERVICE_HOST: "10.0.0.1", [variable]: "ca.pem" };
    await expect(loadConfig({ environment })).rejects.toMatchObject({
      code: "KHONSU_CONFIG_INVALID",
      message: expect.stringMatching(`^Cannot use ${variable}: .*KHONSU_TLS_CLIENT_CA`),
    });
  },
);

test("a misspelt variable is reported with the correct name, and other programs' variables are ignored", () => {
  const nearestTo = (variable: string, value = "1") =>
    misspeltVariables({ [variable]: value }, ["KHONSU_ADDRESS", "KHONSU_TIMEOUT"])[0]?.nearest;
  expect(nearestTo("KHONSU_LISTEN_PROT")).toBe("KHONSU_LISTEN_PORT");
  expect(nearestTo("KHONSU_RETENTION_SNAPSHOTMS")).toBe("KHONSU_RETENTION_SNAPSHOT_MS");
  expect(nearestTo("KHONSU_ADRESS")).toBe("KHONSU_ADDRESS");
  expect(nearestTo("KHONSU_PORT", "50060")).toBe("KHONSU_LISTEN_PORT");
  for (const right of [
    "KHONSU_LISTEN_PORT",
    "KHONSU_TIMEOUT",
    "KHONSU_SEED",
    "KHONSU_BACKUP_BUCKET",
    "LISTEN_PROT",
  ])
    expect(nearestTo(right)).toBeUndefined();
  // Kubernetes sets these variables for a service with the name khonsu or khonsu-node.
  expect(nearestTo("KHONSU_PORT", "tcp://10.0.0.1:50052")).toBeUndefined();
  for (const name of ["KHONSU_SERVICE_HOST", "KHONSU_PORT_50052_TCP_PORT", "KHONSU_NODE_SERVICE_PORT"])
    expect(nearestTo(name)).toBeUndefined();
});

test("a node listens on the configured port, else on its bootstrap address, else on the default for its number", () => {
  const initialMember = { ...SMALL, bootstrap: [{ node: 1, address: "127.0.0.1:6000" }] };
  expect(portOf(resolveConfig({ ...initialMember, listen: { port: 7000 } }))).toBe(7000);
  expect(portOf(resolveConfig(initialMember))).toBe(6000);
  expect(portOf(resolveConfig({ node: 4, cluster: "c", data: "d", join: ["1@a:1"] }))).toBe(50_055);
});
