/** The names that an `@example` may use without declaring them. An example may shadow any of them. */

import type { ClusterSession, ClusterTransaction } from "@khonsu/cluster";
import { type Khonsu, optional, rowType, type Transaction } from "@khonsu/core";
import type { FlightSource } from "@khonsu/flight";
import type { RunningNode } from "@khonsu/node";
import type { ClusterClient } from "@khonsu/transport-connect";
import { Bool, Float64, Int32, type RecordBatch, Utf8 } from "apache-arrow";

export { createServer } from "node:http2";
export { Worker, workerData } from "node:worker_threads";
export { AppError, app, startApp } from "@khonsu/app";
export { connectApp } from "@khonsu/app/client";
export {
  check,
  date,
  Khonsu,
  MemoryStorage,
  optional,
  orElse,
  RowCodec,
  rowType,
  serial,
  withDefault,
} from "@khonsu/core";
export { createFlightServer } from "@khonsu/flight";
export { startNode } from "@khonsu/node";
export { useLive, useMutation, usePages, useQuery } from "@khonsu/react";
export { sql, sqlRows } from "@khonsu/sql";
export { LevelStorage } from "@khonsu/storage-level";
export { LevelAcceptorLog } from "@khonsu/storage-level/acceptor-log";
export { checkLinearizable, checkTransactions } from "@khonsu/testkit/checkers";
export type { History } from "@khonsu/testkit/history";
export { SharedKhonsu } from "@khonsu/threads";
export { connectCluster } from "@khonsu/transport-connect";
export { Field, Float64, Int32, Schema, Utf8 } from "apache-arrow";
export { z } from "zod";

export const Account = rowType({ owner: new Utf8(), balance: new Float64() }, { key: "owner" });
export const Todo = rowType({ id: new Int32(), title: new Utf8(), done: new Bool() }, { key: "id" });
export const Order = rowType(
  { id: new Int32(), customer: new Int32(), total: new Float64(), note: optional(new Utf8()) },
  { key: "id", indexes: { byCustomer: { on: ["customer"] } } },
);

export declare const db: Khonsu;
/** A transaction of the embedded store. Examples for a cluster get theirs from `client` or `session`. */
export declare const tx: Transaction;
export declare const client: ClusterClient;
export declare const session: ClusterSession;
export declare const node: RunningNode;
export declare const source: FlightSource;

export declare const batch: RecordBatch;
export declare const batches: AsyncIterable<RecordBatch>;
export declare const transactionId: string;
export declare const limit: number;

export declare function takeFrom(queue: string): (tx: Transaction) => string;
export declare function summarize(tx: ClusterTransaction): Promise<RecordBatch>;
export declare function buildReport(tx: ClusterTransaction): Promise<RecordBatch>;
