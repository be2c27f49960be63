/**
 * Determines from flags and from a configuration which nodes and clients need a certificate, and for which
 * hosts.
 */
import { isIP } from "node:net";
import type { Holder } from "./certificate-folder.ts";

/** The loopback names of a machine. Every node's certificate includes them. */
const LOCAL = ["localhost", "127.0.0.1", "::1"];
const HOST_NAME = /^(?=.{1,253}$)[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?(\.[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?)*$/i;

/**
 * @param text such as `1=10.0.0.1,node-1.example`
 * @returns undefined if the text has a different format
 */
export function nodeOf(text: string): Holder | undefined {
  const [, name, list] = text.match(/^(\d{1,7})=(.+)$/) ?? [];
  if (name === undefined || Number(name) === 0) return undefined;
  const hosts = list!.split(",").map((host) => hostOf(host.trim()));
  if (hosts.some((host) => host === undefined)) return undefined;
  return { kind: "node", name: String(Number(name)), hosts: withLocal(hosts as string[]) };
}

/**
 * The name becomes part of a file name, so its characters are restricted.
 * @returns undefined if the name is not allowed
 */
export function clientOf(name: string): Holder | undefined {
  return /^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$/.test(name) ? { kind: "client", name, hosts: [] } : undefined;
}

/** The nodes that bootstrap the cluster according to a configuration. */
export function initialMembersOf(
  bootstrap: readonly { readonly node: number; readonly address: string }[],
): Holder[] {
  return bootstrap.map(({ address, node }) => ({
    kind: "node",
    name: String(node),
    hosts: withLocal([hostOf(address) ?? address]),
  }));
}

/** The host name or IP address in a text. A port, and brackets around the address, are removed. */
function hostOf(text: string): string | undefined {
  if (isIP(text) > 0) return text;
  const host = text.match(/^\[(.+)\](:\d+)?$/)?.[1] ?? text.replace(/:\d+$/, "");
  return isIP(host) > 0 || HOST_NAME.test(host) ? host : undefined;
}

function withLocal(hosts: readonly string[]): string[] {
  return [...new Set([...hosts, ...LOCAL])];
}
