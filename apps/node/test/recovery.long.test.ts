/** The manual's procedure after the loss of a majority, and reading the folder of a stopped node. */
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Recovered } from "@khonsu/paxos";
import { ZERO_BALLOT } from "@khonsu/paxos/internal";
import { tableFromArrays } from "apache-arrow";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { withAcceptedEntries } from "../src/client/recovery/replay-log.ts";
import { copyStore, stampOf } from "../src/client/store-copy.ts";
import { TemporaryDirectory } from "../src/temporary-directory.ts";
import { LONG_TIMEOUTS } from "./node/calm.ts";
import { LocalCluster } from "./node/local-cluster.ts";
import { quickKhonsu } from "./quick-khonsu.ts";

const directory = new TemporaryDirectory("khonsu-recovery-");
const place = (name: string) => join(directory.path, name);
const khonsu = (...args: string[]) => quickKhonsu({ input: "n\n1\n" }, ...args);
const KEYS = Array.from({ length: 20 }, (_, n) => `order/${String(n).padStart(2, "0")}`);
afterAll(() => directory[Symbol.dispose]());

async function fill(cluster: LocalCluster): Promise<void> {
  for (const [n, key] of KEYS.entries())
    await cluster.node(1).transact((tx) => tx.write(key, tableFromArrays({ n: Int32Array.of(n) })));
}

async function keysAt(...where: string[]): Promise<string[]> {
  const { stdout } = await khonsu("scan", "--keys", ...where);
  return stdout.match(/^order\/\d+/gm) ?? [];
}

/** The commands of the manual's procedure, by the number of their step. */
function documented(step: string, names: Readonly<Record<string, string>>): string[] {
  const page = readFileSync(new URL("../../../docs/recovery.md", import.meta.url), "utf8");
  const [, line] = new RegExp(`^khonsu (.*?) +# ${step}\\b`, "m").exec(page)!;
  return line!.split(" ").map((word) => names[word] ?? word);
}

describe("after the loss of two of three nodes", () => {
  let cluster: LocalCluster;
  let survivor: string;
  let folder: string;

  beforeAll(async () => {
    cluster = await LocalCluster.open(3, { ...LONG_TIMEOUTS, log: { level: "silent" } });
    await fill(cluster);
    survivor = cluster.node(1).address;
    folder = cluster.configs[0]!.data;
    const read = () => keysAt("--address", survivor, "--consistency", "available");
    await vi.waitFor(async () => expect(await read()).toEqual(KEYS), { timeout: 30_000 });
    await Promise.all([2, 3].map((node) => cluster.node(node).stop({ force: true })));
  });
  afterAll(() => cluster.close());

  test("a command prints what it is waiting for, and times out", async () => {
    const { status, stderr } = await khonsu("get", KEYS[0]!, "--address", survivor, "--timeout", "3.5");
    expect(status).toBe(1);
    expect(stderr).toMatch(
      /^khonsu: waiting for the cluster, at most 3.5 s: .*no majority.*\n.*KHONSU_UNAVAILABLE/,
    );
  });

  test("export reads the survivor, and reports what may be missing", async () => {
    const { stderr, stdout } = await khonsu(
      "export",
      "-",
      "--quiet",
      "--address",
      survivor,
      "--consistency",
      "available",
    );
    expect(stdout.trim().split("\n")).toHaveLength(1 + KEYS.length);
    expect(stderr).toMatch(/commits after \S+ may be missing/);
  });

  test("the folder of a running node is rejected", async () => {
    const { status, stderr } = await khonsu("backup", place("none"), "--dir", folder);
    expect([status, stderr]).toEqual([1, expect.stringContaining("is running")]);
  });

  test.each(["1a", "1b"])("the manual's procedure by step %s ends with a serving cluster", async (step) => {
    if (step === "1b") await cluster.node(1).stop({ force: true });
    const next = await LocalCluster.open(1, LONG_TIMEOUTS);
    const names = {
      "rescued.khonsu": place(`${step}.khonsu`),
      "10.0.0.1:50052": survivor,
      "/var/lib/khonsu": folder,
      "10.0.1.1:50052": next.addresses[0]!,
    };
    try {
      const saved = await khonsu(...documented(step, names));
      expect(saved).toMatchObject({ status: 0, stderr: expect.stringMatching(/may be missing.*20 keys/s) });
      for (const later of ["3", "4"])
        expect(await khonsu(...documented(later, names))).toMatchObject({ status: 0 });
      expect(await keysAt("--address", next.addresses[0]!)).toEqual(KEYS);
      expect(await khonsu("put", "new", "-", "--address", next.addresses[0]!)).toMatchObject({ status: 0 });
    } finally {
      await next.close();
    }
  });

  test("reading a folder does not change it, and a command that writes is rejected", async () => {
    const state = async () => [readdirSync(folder), await stampOf(join(folder, "consensus"))];
    const before = await state();
    expect(await khonsu("get", KEYS[7]!, "--dir", folder)).toMatchObject({ status: 0, stdout: "n\n7\n" });
    const { status, stderr } = await khonsu("put", "a", "-", "--dir", folder);
    expect([status, stderr]).toEqual([1, expect.stringContaining("folder of a node")]);
    expect(await state()).toEqual(before);
  });
});

test("a node keeps large entries in files", async () => {
  const cluster = await LocalCluster.open(1, { ...LONG_TIMEOUTS, placement: { shards: 1, replicas: 1 } });
  const { data } = cluster.configs[0]!;
  const files = () => readdirSync(join(data, "consensus")).filter((name) => name.endsWith(".value"));
  const large = tableFromArrays({ n: Int32Array.from({ length: 150_000 }, (_, n) => n) });
  try {
    await cluster.node(1).transact((tx) => tx.write("large", large));
    expect(files()).toHaveLength(1);
    await cluster.node(1).stop({ force: true });
    const { stdout } = await khonsu("get", "large", "--dir", data, "--format", "csv");
    expect(stdout).toBe(`n\n${large.getChild("n")!.toArray().join("\n")}\n`);
  } finally {
    await cluster.close();
  }
});

test("the folders of crashed nodes have the last commits, and name the shards that they lack", async () => {
  const cluster = await LocalCluster.open(2, { ...LONG_TIMEOUTS, placement: { shards: 4, replicas: 1 } });
  const folders = [place("crashed-1"), place("crashed-2")];
  try {
    await fill(cluster);
    for (const [index, { data }] of cluster.configs.entries()) {
      let copy: string | undefined;
      while (copy === undefined) copy = await copyStore(join(data, "consensus"));
      cpSync(copy, join(folders[index]!, "consensus"), { recursive: true });
      cpSync(join(data, "node.json"), join(folders[index]!, "node.json"));
      rmSync(copy, { recursive: true });
    }
  } finally {
    await cluster.close();
  }
  for (const folder of folders) {
    const { status, stderr } = await khonsu("backup", `${folder}.khonsu`, "--dir", folder);
    expect(status).toBe(1);
    expect(stderr).toMatch(/THE KEYS OF SHARDS? [\d, ]+ ARE MISSING/);
    await khonsu("restore", `${folder}.khonsu`, "--dir", place("joined"));
  }
  expect(await keysAt("--dir", place("joined"))).toEqual(KEYS);
  const [here] = await keysAt("--dir", folders[0]!);
  expect((await khonsu("get", here!, "--dir", folders[1]!)).stderr).toContain("KHONSU_UNAVAILABLE");
});

test("a folder with other files is not mistaken for an empty store", async () => {
  const other = place("other");
  mkdirSync(other);
  writeFileSync(join(other, "notes.txt"), "");
  const { status, stderr } = await khonsu("backup", place("empty.khonsu"), "--dir", other);
  expect([status, stderr]).toEqual([1, expect.stringContaining("KHONSU_STORE_ABSENT")]);
  expect([existsSync(place("empty.khonsu")), readdirSync(other)]).toEqual([false, ["notes.txt"]]);
});

test.each([
  [
    "all accepted entries",
    [
      [1, 1],
      [2, 1],
      [3, 2],
    ],
    3,
  ],
  [
    "those before a gap",
    [
      [1, 1],
      [2, 1],
      [4, 1],
    ],
    2,
  ],
  [
    "those before an entry of a former leader",
    [
      [1, 2],
      [2, 2],
      [3, 1],
    ],
    2,
  ],
] as const)("a rescued log has %s", (_, slots, decided) => {
  const entries = slots.map(([slot, round]) => ({ slot, ballot: { ...ZERO_BALLOT, round }, entry: {} }));
  expect(withAcceptedEntries({ decided: 1, entries } as unknown as Recovered).decided).toBe(decided);
});
