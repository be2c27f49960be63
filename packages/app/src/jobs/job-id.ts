/**
 * The ids of jobs. Other services get them as idempotency keys, so a job that runs again after a restore has
 * to give the jobs that it adds the same ids again (AP-51).
 */
import { sha256 } from "@noble/hashes/sha2.js";
import { idPrefixAt, timeOfId } from "../call-id.ts";
import type { Environment } from "../execution/environment.ts";

const ENCODER = new TextEncoder();

/** It has 96 random bits after the time. */
export function newJobId({ runtime, wallClock }: Environment): string {
  const part = () => Math.floor(runtime.random() * 2 ** 48);
  return idOf(wallClock(), part(), part());
}

/** The ids of the jobs that one run of a job adds. Stored ids depend on every detail of this. */
export class ChildIds {
  readonly #parent: string;
  readonly #period: number | undefined;
  #counts: Map<string, number> | undefined = undefined;

  /** @param period the time for which a recurring job runs, since all its runs have one id */
  constructor(parent: string, period: number | undefined) {
    this.#parent = parent;
    this.#period = period;
  }

  /** @param route only one that the parent names, because a deployment may move the parent itself */
  next(name: string, route: string | undefined, key: string | undefined, args: string | undefined): string {
    const what = JSON.stringify([name, route, key, key === undefined ? canonical(args) : undefined]);
    const time = this.#period ?? timeOfId(this.#parent);
    this.#counts ??= new Map();
    const number = this.#counts.get(what) ?? 0;
    this.#counts.set(what, number + 1);
    const hash = sha256(ENCODER.encode(`${this.#parent} ${time} ${number} ${what}`));
    const part = (from: number) => hash.subarray(from, from + 6).reduce((sum, byte) => sum * 256 + byte, 0);
    return idOf(time, part(0), part(6));
  }
}

/** Arguments as JSON in which the order of properties makes no difference. */
export function canonical(args: string | undefined): string | undefined {
  const sorted = (_: string, value: unknown): unknown =>
    typeof value !== "object" || value === null || Array.isArray(value)
      ? value
      : Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)));
  return args === undefined ? undefined : JSON.stringify(JSON.parse(args), sorted);
}

function idOf(time: number, ...parts: readonly number[]): string {
  return `${idPrefixAt(time)}-${parts.map((part) => part.toString(36).padStart(10, "0")).join("")}`;
}
