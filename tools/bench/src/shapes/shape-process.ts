/** The callers of one store, and the store itself if it is embedded. Nothing else uses this process's CPU. */
import { startApp } from "@khonsu/app";
import { connectApp } from "@khonsu/app/client";
import { Khonsu } from "@khonsu/core";
import { LevelStorage } from "@khonsu/storage-level";
import { connectCluster } from "@khonsu/transport-connect";
import { replyToParent } from "../child.ts";
import { ShapeDriver, type ShapeOperation, type ShapeStore, type ShapesApi } from "./shape-driver.ts";
import type { ShapeName } from "./shapes.ts";
import shapesApp from "./shapes-app.ts";

export type StoreSpec =
  | { readonly kind: "node"; readonly addresses: readonly string[] }
  /** Without a directory, the data is in memory. */
  | { readonly kind: "embedded"; readonly directory?: string };

export type ToShapes =
  | {
      readonly kind: "load";
      readonly spec: StoreSpec;
      readonly shapes: readonly ShapeName[];
      readonly rows: number;
    }
  | {
      readonly kind: "measure";
      readonly operation: ShapeOperation;
      readonly shape: ShapeName;
      readonly count: number;
    }
  | { readonly kind: "audit" | "close" };

export interface FromShapes {
  readonly kind: "done";
  /** The CPU time of one measured operation. */
  readonly microseconds?: number;
}

let driver: ShapeDriver | undefined;

replyToParent<ToShapes, FromShapes>(async (request) => {
  if (request.kind === "measure") {
    const { operation, shape, count } = request;
    return { kind: "done", microseconds: await driver!.measure(operation, shape, count) };
  }
  if (request.kind === "load") {
    driver = new ShapeDriver(await open(request.spec), request.rows);
    await driver.load(request.shapes);
  } else if (request.kind === "audit") await driver!.audit();
  return { kind: "done" };
});

async function open(spec: StoreSpec): Promise<ShapeStore> {
  if (spec.kind === "node") {
    const { addresses } = spec;
    const api = connectApp<typeof shapesApp>({ addresses });
    const db = await connectCluster({ addresses });
    return { db, api: api as unknown as ShapesApi, nodeSeconds: () => api.cpuSeconds() };
  }
  const { directory } = spec;
  const db = await Khonsu.open(
    directory === undefined ? {} : { storage: await LevelStorage.open(directory) },
  );
  return { db, api: (await startApp(shapesApp, db)).internal as unknown as ShapesApi };
}
