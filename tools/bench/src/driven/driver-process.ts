/** Runs a workload in its own process, in an embedded store or against a cluster. */
import { replyToParent } from "../child.ts";
import { type Driven, openDriven } from "./driven.ts";
import type { FromDriver, ToDriver } from "./messages.ts";

let driven: Driven | undefined;

async function respond(message: ToDriver): Promise<FromDriver> {
  if (message.kind === "open") {
    driven = await openDriven(message.store, message.workload);
    return { kind: "done" };
  }
  if (message.kind === "close") {
    await driven?.close();
    return { kind: "done" };
  }
  if (driven === undefined) throw new Error("There is no store yet");
  if (message.kind === "run") return driven.run(message.count, message.callers);
  await driven.check();
  return { kind: "done" };
}

replyToParent(respond);
