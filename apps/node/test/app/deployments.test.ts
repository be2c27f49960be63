import type { AppStore } from "@khonsu/app";
import { Khonsu, KhonsuError } from "@khonsu/core";
import { expect, test, vi } from "vitest";
import { Deployments } from "../../src/app/deployments.ts";
import { appSettings } from "../../src/node/config/app-settings.ts";
import { createLogger } from "../../src/node/logger.ts";
import greeter from "./greeter.ts";

test.each(["KHONSU_STORAGE_FORMAT", "KHONSU_UNAVAILABLE", "KHONSU_IN_DOUBT"] as const)(
  "an app waits for a new cluster that fails with %s",
  async (code) => {
    await using db = await Khonsu.open();
    let count = 0;
    const store: AppStore = {
      live: (body) => db.live(body),
      transact: (body) =>
        count++ === 0 ? Promise.reject(new KhonsuError(code, "Not yet")) : db.transact(body),
    };
    const settings = appSettings.parse({ module: "greeter.ts" });
    const deployments = new Deployments({ settings, store, log: createLogger("silent", {}), onEvent() {} });
    deployments.start({ app: greeter, version: "1" }, []);
    await vi.waitUntil(() => deployments.current ?? deployments.failure, { timeout: 30_000 });
    expect(deployments.failure).toBeUndefined();
  },
);
