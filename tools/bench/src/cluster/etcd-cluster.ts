/** Three members of etcd with its defaults. etcd syncs each write before it acknowledges it. */
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { noop } from "cockatiel";
import { Etcd3 } from "etcd3";
import { freePorts } from "../../../../apps/node/src/launcher/free-ports.ts";
import { ServerProcess } from "../../../../apps/node/src/launcher/server-process.ts";
import { Unavailable } from "../compare.ts";
import { MEMBERS, type TestCluster } from "./test-cluster.ts";

const CALL_MS = 1000;

/** @throws Unavailable if etcd is not installed */
export async function etcdCluster(directory: string): Promise<TestCluster> {
  if (spawnSync("etcd", ["--version"]).status !== 0)
    throw new Unavailable("etcd is not installed; on Debian: apt-get install etcd-server");
  const ports = await freePorts(2 * MEMBERS);
  const url = (port: number) => `http://127.0.0.1:${port}`;
  const clientPorts = ports.slice(0, MEMBERS);
  const peerPorts = ports.slice(MEMBERS);
  const initial = peerPorts.map((port, index) => `m${index}=${url(port)}`).join(",");
  const members = clientPorts.map((port, index) => {
    const peer = url(peerPorts[index]!);
    const flags: Record<string, string> = {
      name: `m${index}`,
      "data-dir": join(directory, `m${index}`),
      "listen-client-urls": url(port),
      "advertise-client-urls": url(port),
      "listen-peer-urls": peer,
      "initial-advertise-peer-urls": peer,
      "initial-cluster": initial,
      "initial-cluster-token": `bench-${ports.join("-")}`,
      "log-level": "warn",
    };
    return new ServerProcess(["etcd", ...Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`)]);
  });
  const addresses = clientPorts.map((port) => `127.0.0.1:${port}`);
  return {
    kind: "etcd",
    addresses,
    members,
    isReady: async (index) => (await statusOf(addresses[index]!)) !== undefined,
    leaderOf: () => leaderAmong(addresses),
    close: async () => {},
  };
}

interface Status {
  readonly member: string;
  readonly leader: string;
}

/** The member's status; undefined while it does not respond or knows no leader. */
async function statusOf(address: string): Promise<Status | undefined> {
  const response = await fetch(`http://${address}/v3/maintenance/status`, {
    method: "POST",
    body: "{}",
    signal: AbortSignal.timeout(2000),
  }).catch(() => undefined);
  const status = (await response?.json().catch(() => undefined)) as
    | { leader?: string; header?: { member_id?: string } }
    | undefined;
  const { leader, header } = status ?? {};
  if (leader === undefined || leader === "0" || header?.member_id === undefined) return undefined;
  return { member: header.member_id, leader };
}

async function leaderAmong(addresses: readonly string[]): Promise<number | undefined> {
  const statuses = await Promise.all(addresses.map(statusOf));
  const known = statuses.find((status) => status !== undefined);
  if (known === undefined) return undefined;
  const index = statuses.findIndex((status) => status?.member === known.leader);
  return index < 0 ? undefined : index;
}

/**
 * A client with settings that favour etcd when it loses its leader. It abandons a call to the lost leader
 * after one second, not after the server's seven, and does not avoid a member for five seconds after a failed
 * call.
 *
 * @param callMs the timeout of a call in milliseconds; Infinity leaves it to the server. Default: 1000
 */
export function etcdClient(addresses: readonly string[], callMs = CALL_MS): Etcd3 {
  return new Etcd3({
    hosts: addresses.map((address) => `http://${address}`),
    defaultCallOptions: ({ isStream }) =>
      isStream || callMs === Number.POSITIVE_INFINITY ? {} : { deadline: Date.now() + callMs },
    // etcd3 takes the policies of cockatiel 3, so that dependency cannot be newer.
    faultHandling: { host: () => noop, global: noop },
  });
}
