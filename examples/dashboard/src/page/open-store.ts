/** Opens the store of the dashboard. No other file depends on its kind. */
import type { Store } from "@khonsu/core";
import { isKhonsuError, Khonsu } from "@khonsu/core";
import { LevelStorage } from "@khonsu/storage-level";
import { connectCluster } from "@khonsu/transport-connect/browser";
import { createFlights } from "./flights.ts";

export type StoreKind = "local" | "node";

/** @param onLocked called if another tab has the local store open. This tab then waits for it. */
export async function openStore(kind: StoreKind, onLocked: () => void): Promise<Store> {
  const db: Store =
    kind === "node"
      ? await connectCluster({ addresses: [location.origin], waitForReady: true })
      : await Khonsu.open({ storage: await openStorage(onLocked) });
  await db.transact(createFlights);
  return db;
}

async function openStorage(onLocked: () => void): Promise<LevelStorage> {
  try {
    return await LevelStorage.open("dashboard");
  } catch (error) {
    if (!isKhonsuError(error, "KHONSU_STORAGE_LOCKED")) throw error;
    onLocked();
    return LevelStorage.open({ location: "dashboard", ifLocked: "wait" });
  }
}
