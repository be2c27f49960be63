import { ClusterError } from "@khonsu/cluster";
import { EtcdError } from "@khonsu/consensus-etcd";
import { isKhonsuError, KhonsuError } from "@khonsu/core";
import { FileError } from "@khonsu/files";
import { FlightError } from "@khonsu/flight";
import { SqlError } from "@khonsu/sql";
import { ThreadsError } from "@khonsu/threads";
import { TransportError } from "@khonsu/transport-connect";
import { expect, test } from "vitest";
import { NodeError } from "../src/node/config/errors.ts";

test.each([
  [new ClusterError("KHONSU_UNAVAILABLE", "m", { retryable: true }), "ClusterError", true],
  [new EtcdError("KHONSU_ETCD_UNREACHABLE", "m"), "EtcdError", true],
  [new FileError("KHONSU_FILE_INVALID", "m"), "FileError", false],
  [new FlightError("KHONSU_FLIGHT_INVALID", "m"), "FlightError", false],
  [new SqlError("KHONSU_SQL_INVALID", "m"), "SqlError", false],
  [new ThreadsError("KHONSU_COMMIT_TOO_LARGE", "m"), "ThreadsError", false],
  [new TransportError("KHONSU_PEER_TIMEOUT", "m"), "TransportError", true],
  [new NodeError("KHONSU_NODE_NOT_READY", "m"), "NodeError", true],
])("error %# is a KhonsuError with name, retryable and conflicts", (error, name, retryable) => {
  expect(error).toBeInstanceOf(KhonsuError);
  expect(error).toMatchObject({ name, retryable, conflicts: [] });
  expect("cause" in error).toBe(false);
});

test("isKhonsuError accepts the codes of other packages", () => {
  const error: unknown = new ClusterError("KHONSU_IN_DOUBT", "m");
  expect(isKhonsuError(error, "KHONSU_IN_DOUBT") && error.code).toBe("KHONSU_IN_DOUBT");
  expect(isKhonsuError(error, "KHONSU_UNAVAILABLE")).toBe(false);
});
