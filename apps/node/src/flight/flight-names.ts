/**
 * How Arrow Flight clients name keys. A path is a key whose parts are joined by "/". A command is JSON, for
 * requests that a path cannot express.
 */
import { type Descriptor, FlightError } from "@khonsu/flight";
import { z } from "zod";

const SEPARATOR = "/";

const command = z.strictObject({
  key: z.string(),
  mode: z.enum(["write", "append", "upsert"]).default("write"),
  keyColumn: z.string().optional(),
});

/** The key of a DoPut, and whether its rows replace those of the key or are added to them. */
export type WriteTarget = z.output<typeof command>;

export function keyOf(descriptor: Descriptor): string {
  return targetOf(descriptor).key;
}

/** @throws FlightError `KHONSU_FLIGHT_INVALID` */
export function targetOf({ path, command: bytes }: Descriptor): WriteTarget {
  if (path !== undefined) return { key: path.join(SEPARATOR), mode: "write" };
  const parsed = command.safeParse(jsonOf(bytes));
  if (parsed.success) return parsed.data;
  throw invalid(
    `a command must be JSON such as {"key": "prices/2026", "mode": "append"}: ${z.prettifyError(parsed.error)}`,
  );
}

function jsonOf(bytes: Uint8Array): unknown {
  try {
    return JSON.parse(textOf(bytes));
  } catch {
    return undefined;
  }
}

export function descriptorOf(key: string): Descriptor {
  return { path: key.split(SEPARATOR) };
}

/** The prefix of the keys that are read together under this name. */
export function prefixOf(name: string): string {
  return name.endsWith(SEPARATOR) ? name : `${name}${SEPARATOR}`;
}

export function ticketOf(name: string): Uint8Array {
  return Buffer.from(name);
}

/** @throws FlightError `KHONSU_FLIGHT_INVALID` unless the bytes are text */
export function textOf(bytes: Uint8Array): string {
  try {
    return new TextDecoder("utf-8", { fatal: true }).decode(bytes);
  } catch (cause) {
    throw invalid("tickets, criteria and commands must be UTF-8 text", cause);
  }
}

function invalid(why: string, cause?: unknown): FlightError {
  return new FlightError("KHONSU_FLIGHT_INVALID", `Cannot serve the request: ${why}`, { cause });
}
