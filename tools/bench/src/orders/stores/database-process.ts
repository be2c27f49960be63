/** One database and its callers, in a process whose heap and compiled code no other subject shares. */
import { Khonsu } from "@khonsu/core";
import { LevelStorage } from "@khonsu/storage-level";
import { replyToParent } from "../../child.ts";
import { embeddedDatabase } from "../khonsu/embedded.ts";
import type { Scale } from "../workload/distributions.ts";
import { drive, execute, type Run } from "../workload/drive.ts";
import type { OrderRequest } from "../workload/transactions.ts";
import type { Database } from "./database.ts";

export type DatabaseSpec =
  /** Without a directory, the data is in memory. */
  | { readonly kind: "embedded" | "sqlite"; readonly directory?: string }
  | { readonly kind: "shared"; readonly program: string }
  | { readonly kind: "remote"; readonly addresses: readonly string[] };

export type ToDatabase =
  | { readonly kind: "open"; readonly spec: DatabaseSpec }
  | { readonly kind: "load"; readonly scale: Scale }
  | { readonly kind: "drive"; readonly run: Run }
  | { readonly kind: "execute"; readonly requests: readonly OrderRequest[] }
  | { readonly kind: "aggregate" | "measure memory" | "close" };

export interface FromDatabase {
  readonly kind: "done";
  readonly result: unknown;
}

let database: Database | undefined;

replyToParent<ToDatabase, FromDatabase>(async (request) => ({ kind: "done", result: await handle(request) }));

async function handle(request: ToDatabase): Promise<unknown> {
  switch (request.kind) {
    case "open":
      database = await open(request.spec);
      return;
    case "load":
      return database!.load(request.scale);
    case "drive":
      return database!.drive?.(request.run) ?? drive(database!.call, request.run);
    case "execute":
      return execute(database!.call, request.requests);
    case "aggregate":
      return database!.totals();
    case "measure memory":
      return process.memoryUsage.rss();
    case "close":
      return database?.close();
  }
}

async function open(spec: DatabaseSpec): Promise<Database> {
  switch (spec.kind) {
    case "embedded": {
      const options =
        spec.directory === undefined ? {} : { storage: await LevelStorage.open(spec.directory) };
      return embeddedDatabase(await Khonsu.open(options));
    }
    case "sqlite":
      return (await import("../sqlite/database.ts")).sqliteDatabase(spec.directory);
    case "shared":
      return (await import("../khonsu/shared.ts")).sharedDatabase(spec.program);
    case "remote":
      return (await import("../khonsu/remote.ts")).remoteDatabase(spec.addresses);
  }
}
