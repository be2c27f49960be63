/** Tests which address a node advertises. */
import { isIP } from "node:net";
import { expect, test } from "vitest";
import { resolveConfig } from "./config/load.ts";
import type { NodeConfigInput } from "./config/schema.ts";
import { ownAddress } from "./own-address.ts";

const JOINS = { node: 2, cluster: "small", data: "data", join: ["1@127.0.0.1:50052"] };
const bootstrap = (address: string) => ({ join: undefined, bootstrap: [{ node: 2, address }] });

test.each<[Partial<NodeConfigInput>, string]>([
  [{}, "127.0.0.1:7000"],
  [{ listen: { port: 0 } }, "127.0.0.1:7000"],
  [{ listen: { host: "::1" } }, "[::1]:7000"],
  [{ listen: { host: "[::1]" } }, "[::1]:7000"],
  [{ listen: { host: "0.0.0.0" }, advertise: "db.example:50052" }, "db.example:50052"],
  [{ listen: { host: "0.0.0.0", port: 0 }, advertise: "db.example:0" }, "db.example:7000"],
  [{ ...bootstrap("db.example:50052"), listen: { host: "10.0.0.1" } }, "db.example:50052"],
  [{ ...bootstrap("db.example:50052"), listen: { host: "0.0.0.0", port: 0 } }, "db.example:7000"],
  [bootstrap("localhost:50052"), "localhost:50052"],
  [{ ...bootstrap("127.0.0.1:50052"), listen: { host: "localhost" } }, "127.0.0.1:50052"],
])("a node with %j advertises %s", (config, address) => {
  expect(ownAddress(resolveConfig({ ...JOINS, ...config }), 7000)).toEqual({ address, problem: undefined });
});

test.each([
  [bootstrap("[::1]:50052"), "[::1]:50052"],
  [bootstrap("10.0.0.1:50052"), "10.0.0.1:50052"],
  [{ advertise: "db.example:50052", listen: { host: "localhost" } }, "db.example:50052"],
])("a node with %j listens on an address that others cannot reach", (config, address) => {
  const problem = expect.stringContaining("set `listen.host`");
  expect(ownAddress(resolveConfig({ ...JOINS, ...config }), 7000)).toEqual({ address, problem });
});

test.each<Partial<NodeConfigInput>>([
  { listen: { host: "0.0.0.0" } },
  { listen: { host: "::" } },
  { advertise: "[::]:7000", listen: { host: "::" } },
  { ...bootstrap("0.0.0.0:7000"), listen: { host: "0.0.0.0" } },
])("a node with %j advertises the address of an interface", (config) => {
  const { address, problem } = ownAddress(resolveConfig({ ...JOINS, ...config }), 7000);
  const { hostname, port } = new URL(`http://${address}`);
  expect({ problem, port }).toEqual({ problem: expect.stringContaining("set `advertise`"), port: "7000" });
  expect(isIP(hostname.replace(/[[\]]/g, ""))).toBeGreaterThan(0);
  expect(hostname).not.toMatch(/^\[?[0.:]+\]?$/);
});
