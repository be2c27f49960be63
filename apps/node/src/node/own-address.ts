/**
 * The address at which other nodes and clients reach this node. The configuration may leave the port to the
 * system, or name a wildcard address, which cannot be dialled.
 */
import { networkInterfaces } from "node:os";
import { portOf } from "./config/parts.ts";
import type { NodeConfig } from "./config/schema.ts";

export interface OwnAddress {
  /** The address as "host:port", with an IPv6 address in brackets. */
  readonly address: string;
  /** Why others may not reach the node there; undefined if there is no known problem. */
  readonly problem: string | undefined;
}

const GUESSED =
  "this node listens on all interfaces and advertises the address of one: set `advertise` to the address at which others reach it";
const HIDDEN =
  "others cannot reach this node unless something forwards to it, because it does not listen on the address that it advertises: set `listen.host`";

/** @param port the port that the node listens on. Default: the configured one, which may be 0 */
export function ownAddress(config: NodeConfig, port = portOf(config)): OwnAddress {
  const { advertise, bootstrap, listen, node } = config;
  const initialMember = bootstrap?.find((member) => member.node === node)?.address;
  const advertised = advertise ?? initialMember ?? addressOf(listen.host, port);
  const colon = advertised.lastIndexOf(":");
  const host = bareHost(advertised.slice(0, colon));
  const advertisedPort = Number(advertised.slice(colon + 1));
  // The list of initial members cannot contain a port that the system chooses.
  const isFree = advertisedPort === 0 || (advertise === undefined && listen.port === 0);
  const isGuess = isWildcard(host);
  const reached = isGuess ? hostOfInterface() : host;
  const problem = isHidden(reached, bareHost(listen.host)) ? HIDDEN : isGuess ? GUESSED : undefined;
  return { address: addressOf(reached, isFree ? port : advertisedPort), problem };
}

/** Whether a node that listens on `own`, a loopback address, is advertised as another host. */
function isHidden(advertised: string, own: string): boolean {
  return (
    isLoopback(own) &&
    advertised !== own &&
    !(isLoopback(advertised) && [advertised, own].includes("localhost"))
  );
}

/** Whether only programs on this machine reach the host. */
export function isLoopback(host: string): boolean {
  return host === "localhost" || host === "::1" || /^(::ffff:)?127(\.\d+){1,3}$/i.test(host);
}

/** Puts IPv6 addresses into brackets. */
export function addressOf(host: string, port: number): string {
  const bare = bareHost(host);
  return `${bare.includes(":") ? `[${bare}]` : bare}:${port}`;
}

/** Removes the brackets around an IPv6 address. */
export function bareHost(host: string): string {
  return host.replace(/^\[(.*)\]$/, "$1");
}

/** The host itself, or the address of one interface if it is a wildcard. */
export function reachableHost(host: string): string {
  return isWildcard(bareHost(host)) ? hostOfInterface() : host;
}

/** Whether the host is `0.0.0.0` or `::`, in any spelling. */
function isWildcard(host: string): boolean {
  return /^[0.:]+$/.test(host);
}

/** An address at which other machines may reach this one; the loopback address if there is none. */
function hostOfInterface(): string {
  const outside = Object.values(networkInterfaces())
    .flatMap((each) => each ?? [])
    .filter(({ address, internal }) => !internal && !address.startsWith("fe80:"));
  const best = outside.find(({ family }) => family === "IPv4") ?? outside[0];
  return best?.address ?? "127.0.0.1";
}
