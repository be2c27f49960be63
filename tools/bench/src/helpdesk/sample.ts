/** A small help desk and fixed requests, with which the tests compare the stores. */
import { type DeskRequest, requestsOf } from "./requests.ts";

export const CUSTOMERS = 50;
export const REQUESTS: readonly DeskRequest[] = Array.from({ length: 400 }, requestsOf(CUSTOMERS, 1, 0));

/** Each store has its own clock and its own way to write a time. */
export function withoutTimes(results: unknown): unknown {
  return JSON.parse(JSON.stringify(results, (key, value) => (key === "created" ? Boolean(value) : value)));
}
