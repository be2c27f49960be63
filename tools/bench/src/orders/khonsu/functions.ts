/** Order entry as an app. It validates its arguments, as a real one would. */
import { app } from "@khonsu/app";
import { z } from "zod";
import type { TABLES } from "../workload/schema.ts";
import { BODIES } from "./bodies.ts";

const int = z.int();
const customer = z.union([int, z.string()]);
const line = z.object({ item: int, supplier: int, quantity: int });

export function orderApp(types: typeof TABLES, route: string) {
  const { query, mutation, define } = app({ tables: types });
  return define({
    newOrder: mutation({
      access: "internal",
      route,
      args: z.object({ w: int, d: int, customer: int, lines: z.array(line) }),
      run: ({ tables }, input) => BODIES.newOrder(tables, input),
    }),
    payment: mutation({
      access: "internal",
      route,
      args: z.object({ w: int, d: int, customerW: int, customerD: int, customer, amount: int }),
      run: ({ tables }, input) => BODIES.payment(tables, input),
    }),
    orderStatus: query({
      access: "internal",
      route,
      args: z.object({ w: int, d: int, customer }),
      run: ({ tables }, input) => BODIES.orderStatus(tables, input),
    }),
    delivery: mutation({
      access: "internal",
      route,
      args: z.object({ w: int, carrier: int }),
      run: ({ tables }, input) => BODIES.delivery(tables, input),
    }),
    stockLevel: query({
      access: "internal",
      route,
      args: z.object({ w: int, d: int, threshold: int }),
      run: ({ tables }, input) => BODIES.stockLevel(tables, input),
    }),
  });
}
