/** The suite's side of `desk-process.ts`. */
import { Child } from "../child.ts";
import { startAppNode } from "../cluster/khonsu-cluster.ts";
import type { Desk } from "./desk.ts";
import type { DeskSpec, FromDesk, ToDesk } from "./desk-process.ts";

export function childDesk(name: string, spec: DeskSpec): Desk {
  const child = new Child<ToDesk, FromDesk>("helpdesk/desk-process.ts");
  const call = async <T>(request: ToDesk) => (await child.call(request)).result as T;
  return {
    name,
    load: (customers) => call({ kind: "load", spec, customers }),
    drive: (run) => call({ kind: "drive", run }),
    execute: (requests) => call({ kind: "execute", requests }),
    contents: () => call({ kind: "read the tables" }),
    [Symbol.asyncDispose]: () => child.end({ kind: "close" }),
  };
}

/** @param resources stop the node */
export async function nodeDesk(resources: AsyncDisposableStack): Promise<Desk> {
  const { addresses } = await startAppNode(resources, new URL("./khonsu/desk-app.ts", import.meta.url));
  return childDesk("khonsu", { kind: "remote", addresses });
}
