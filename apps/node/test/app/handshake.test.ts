/** A client whose WebSocket is refused learns why, without waiting for its timeout. */
import { connectApp } from "@khonsu/app/client";
import { expect, test, vi } from "vitest";
import { freePorts } from "../../src/launcher/free-ports.ts";
import { LocalCluster } from "../node/local-cluster.ts";
import type tickets from "./tickets.ts";

test("calls and subscriptions report a node without an app, unless another one may have it", async () => {
  const cluster = await LocalCluster.open(1, { placement: { shards: 1 } });
  const api = connectApp<typeof tickets>({ addresses: cluster.addresses });
  try {
    const noApp = { code: "KHONSU_FUNCTION_UNKNOWN", message: expect.stringContaining("runs no app") };
    await expect(api.whoami()).rejects.toMatchObject(noApp);
    const listener = vi.fn();
    api.whoami.subscribe(undefined, listener);
    await vi.waitFor(() => expect(listener.mock.lastCall).toMatchObject([{ error: noApp }]), 30_000);

    const addresses = [...cluster.addresses, `127.0.0.1:${(await freePorts(1))[0]}`];
    const partlyDown = connectApp<typeof tickets>({ addresses, timeoutMs: 300 });
    await expect(partlyDown.whoami()).rejects.toMatchObject({ code: "KHONSU_UNAVAILABLE" });
  } finally {
    api.close();
    await cluster.close();
  }
});
