/** The handlers of the requests. */
import type { RequestKind, Requests, Responses } from "../protocol.ts";
import { EngineFault } from "./fault.ts";
import { openInstance } from "./instance.ts";
import { Planner } from "./planner.ts";
import { Results } from "./results.ts";
import { Tables } from "./tables.ts";

type Handlers = {
  readonly [O in RequestKind]: (request: Requests[O], signal: AbortSignal) => Promise<Responses[O]>;
};

let opened: { readonly planner: Planner; readonly tables: Tables; readonly results: Results } | undefined;

function engine(): NonNullable<typeof opened> {
  if (opened === undefined) throw new EngineFault({ type: "Fault", message: "The engine is not open" });
  return opened;
}

export const handlers: Handlers = {
  open: async ({ settings, catalog }) => {
    const instance = await openInstance(settings);
    const tables = await Tables.open(instance, catalog);
    opened = { planner: await Planner.open(), tables, results: new Results(instance, catalog) };
    return { version: instance.version };
  },
  plan: (request) => engine().planner.plan(request),
  variants: (request) => engine().planner.variants(request),
  tree: ({ text }) => engine().planner.tree(text),
  spell: ({ trees }) => engine().planner.spell(trees),
  exec: ({ sql }) => engine().tables.exec(sql),
  load: ({ table, rows }) => engine().tables.load(table, rows),
  patch: (request) => engine().tables.patch(request),
  compare: (request) => engine().tables.compare(request),
  run: (request, signal) => engine().results.run(request, signal),
  next: ({ result }, signal) => engine().results.next(result, signal),
  end: ({ result }) => engine().results.end(result),
};
