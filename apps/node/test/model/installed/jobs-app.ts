/** An app with every kind of job. Its tables count their effects, and its action calls an HTTP service. */
import { AppError, app, type MutationContext } from "@khonsu/app";
import { rowType } from "@khonsu/core";
import { Int32, Utf8 } from "apache-arrow";
import { z } from "zod";

const tables = { counts: rowType({ name: new Utf8(), count: new Int32() }, { key: "name" }) };

async function count({ tables: { counts } }: MutationContext<typeof tables, "public">, name: string) {
  counts.upsert({ name, count: ((await counts.get(name))?.count ?? 0) + 1 });
}

export function makeApp(version: number) {
  const { action, define, mutation, query } = app({ tables });
  const text = z.string();
  const expire = mutation({
    access: "internal",
    args: text,
    async run(context, name) {
      if (name.startsWith("<")) throw new AppError("REFUSED", name);
      if (name === "stuck") for (;;);
      await count(context, `${name} by ${version}`);
    },
  });
  const charge = action({
    args: z.object({ name: text, service: text }),
    attempts: 3,
    timeoutMs: 2000,
    async run({ job, signal }, { name, service }) {
      if (name === "stuck") for (;;);
      const response = await fetch(`${service}/${name}`, { headers: { "idempotency-key": job.id }, signal });
      if (!response.ok) throw new Error(`The service has responded with ${response.status}`);
      return response.text();
    },
    finish: (context, { name }, { error, result }) => count(context, `${name} ${error?.code ?? result}`),
  });
  const access = "public";
  return define({
    expire,
    charge,
    tick: mutation({ access: "internal", everyMs: 500, run: (context) => count(context, "tick") }),
    later: mutation({
      access,
      args: z.object({ name: text, afterMs: z.int(), route: text.optional() }),
      run: ({ jobs }, { name, ...options }) => jobs.add(expire, name, options),
    }),
    pay: mutation({
      access,
      args: z.object({ name: text, service: text }),
      run: ({ jobs }, args) => jobs.add(charge, args),
    }),
    print: mutation({ access, args: text, run: (_, line) => console.log("%s", line) }),
    fail: mutation({
      access,
      args: z.object({ message: text, secret: text }),
      run(_, { message, secret }) {
        throw Object.assign(new Error(message), { secret });
      },
    }),
    counts: query({
      access,
      run: async ({ tables }) =>
        Object.fromEntries((await tables.counts.page()).rows.map(({ count, name }) => [name, count])),
    }),
    version: query({ access, run: () => version }),
  });
}

export default makeApp(1);
