/** Tests which errors count as failures of the node. A client disconnect does not. */
import { Code } from "@connectrpc/connect";
import { expect, test } from "vitest";
import { toConnectError } from "./client-error.ts";

test("toConnectError reports unexpected errors but not client disconnects", () => {
  const told: unknown[] = [];
  const gone = toConnectError(new DOMException("gone", "AbortError"), (error) => told.push(error));
  expect(gone.code).toBe(Code.Canceled);
  expect(told).toEqual([]);
  const fault = new TypeError("x is not a function");
  toConnectError(fault, (error) => told.push(error));
  expect(told).toEqual([fault]);
});
