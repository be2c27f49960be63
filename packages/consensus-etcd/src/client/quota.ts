/** Before version 3.6, etcd reports its quota only among the metrics on its client port. */
import { get as getPlain, type IncomingMessage } from "node:http";
import { get as getSecure } from "node:https";
import { text } from "node:stream/consumers";
import type { SecureContextOptions } from "node:tls";

/** @returns the quota in bytes; undefined if the metrics cannot be read, or the quota is turned off */
export async function quotaInMetrics(
  member: URL,
  tls: SecureContextOptions,
  timeoutMs: number,
): Promise<number | undefined> {
  const get = member.protocol === "https:" ? getSecure : getPlain;
  const options = { ...tls, agent: false, signal: AbortSignal.timeout(timeoutMs) };
  try {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      get(new URL("/metrics", member), options, resolve).on("error", reject);
    });
    const bytes = Number(/^etcd_server_quota_backend_bytes (\S+)$/m.exec(await text(response))?.[1]);
    return bytes > 0 ? bytes : undefined;
  } catch {
    return undefined;
  }
}
