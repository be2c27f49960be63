/** One database and its callers, in a process whose heap and compiled code no other subject shares. */
import { Khonsu } from "@khonsu/core";
import { replyToParent } from "../child.ts";
import { type Database, drive, execute, type Run } from "./desk.ts";
import { embeddedDatabase, remoteDatabase } from "./khonsu/databases.ts";
import type { DeskRequest } from "./requests.ts";

export type DeskSpec =
  | { readonly kind: "embedded" | "sqlite" }
  | { readonly kind: "remote"; readonly addresses: readonly string[] };

export type ToDesk =
  | { readonly kind: "load"; readonly spec: DeskSpec; readonly customers: number }
  | { readonly kind: "drive"; readonly run: Run }
  | { readonly kind: "execute"; readonly requests: readonly DeskRequest[] }
  | { readonly kind: "read the tables" | "close" };

export interface FromDesk {
  readonly kind: "done";
  readonly result: unknown;
}

let database: Database | undefined;

replyToParent<ToDesk, FromDesk>(async (request) => ({ kind: "done", result: await handle(request) }));

async function handle(request: ToDesk): Promise<unknown> {
  switch (request.kind) {
    case "load":
      database = await open(request.spec);
      return database.load(request.customers);
    case "drive":
      return drive(database!, request.run);
    case "execute":
      return execute(database!, request.requests);
    case "read the tables":
      return database!.contents();
    case "close":
      return database?.close();
  }
}

async function open(spec: DeskSpec): Promise<Database> {
  if (spec.kind === "remote") return remoteDatabase(spec.addresses);
  if (spec.kind === "embedded") return embeddedDatabase(await Khonsu.open());
  return (await import("./peers/sqlite.ts")).sqliteDatabase();
}
