/**
 * Checks whether a process listens at the nodes' addresses. It tries all addresses in parallel. A command can
 * then fail fast if nothing listens, and a lost node does not delay the others. This module loads very
 * little, so the check runs before the client is loaded.
 */
import { connect } from "node:net";
import { setTimeout as pause } from "node:timers/promises";
import { CommandError } from "../failure.ts";

/**
 * How long the check waits for a node that is just starting, in milliseconds. Commands then fail within two
 * seconds.
 */
const REACH_MS = 1400;
const AGAIN_MS = 100;

const REASONS: Readonly<Record<string, string>> = {
  ECONNREFUSED: "nothing listens there",
  ENOTFOUND: "the host name is unknown",
  EHOSTUNREACH: "the host is unreachable",
  ENETUNREACH: "the network is unreachable",
};

/**
 * @returns the addresses, beginning with the first one that accepted a connection
 * @throws CommandError `KHONSU_UNAVAILABLE` with the reason for each address
 */
export async function reach(
  addresses: readonly string[],
  timeoutMs = REACH_MS,
): Promise<readonly [string, ...string[]]> {
  const problems = new Map<string, string>();
  const end = new AbortController();
  // If this process itself was delayed, it handles the pending results before it gives up.
  const timer = setTimeout(() => setImmediate(() => end.abort()), timeoutMs);
  try {
    const tries = addresses.map((address) => untilOpen(address, end.signal, problems));
    const first = await Promise.any(tries);
    return [first, ...addresses.filter((address) => address !== first)];
  } catch {
    const reasons = addresses.map((address) => `${address}: ${problems.get(address) ?? "no answer"}`);
    const message = `No node answers: ${reasons.join("; ")}. khonsu start runs one here, --address names others, --timeout waits longer`;
    throw new CommandError(message, { code: "KHONSU_UNAVAILABLE" });
  } finally {
    clearTimeout(timer);
    end.abort();
  }
}

async function untilOpen(
  address: string,
  signal: AbortSignal,
  problems: Map<string, string>,
): Promise<string> {
  while (!signal.aborted) {
    const problem = await tryOnce(address, signal);
    if (problem === undefined) return address;
    // An attempt that the timeout interrupted says nothing new about the address.
    if (signal.aborted) break;
    problems.set(address, problem);
    await pause(AGAIN_MS, undefined, { signal }).catch(() => {});
  }
  throw new Error(`${address} was not reached`);
}

/** @returns the reason if the address cannot be reached */
function tryOnce(address: string, signal: AbortSignal): Promise<string | undefined> {
  const colon = address.lastIndexOf(":");
  const host = address.slice(0, colon).replace(/^\[|\]$/g, "");
  return new Promise((resolve) => {
    const socket = connect(Number(address.slice(colon + 1)), host);
    const end = (problem: string | undefined) => {
      signal.removeEventListener("abort", giveUp);
      socket.destroy();
      resolve(problem);
    };
    const giveUp = () => end("no answer");
    signal.addEventListener("abort", giveUp);
    socket.once("connect", () => end(undefined));
    socket.on("error", (error: NodeJS.ErrnoException) => end(REASONS[error.code ?? ""] ?? error.message));
  });
}
