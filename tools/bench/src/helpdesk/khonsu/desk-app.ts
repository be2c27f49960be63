/** The help desk as an app. It validates its arguments, as a real one would. */
import { app } from "@khonsu/app";
import { z } from "zod";
import { TABLES } from "../schema.ts";
import { BODIES } from "./bodies.ts";

const { query, mutation, define } = app({ tables: TABLES });
const [access, text] = ["internal", z.string()] as const;

export default define({
  viewTicket: query({
    access,
    args: z.object({ ticket: text }),
    run: ({ tables }, input) => BODIES.viewTicket(tables, input),
  }),
  inbox: query({
    access,
    args: z.object({ agent: text }),
    run: ({ tables }, input) => BODIES.inbox(tables, input),
  }),
  findCustomer: query({
    access,
    args: z.object({ email: text }),
    run: ({ tables }, input) => BODIES.findCustomer(tables, input),
  }),
  reply: mutation({
    access,
    args: z.object({ ticket: text, author: text, body: text }),
    run: ({ tables }, input) => BODIES.reply(tables, input),
  }),
  openTicket: mutation({
    access,
    args: z.object({ customer: text, agent: text, priority: z.int(), subject: text, description: text }),
    run: ({ tables }, input) => BODIES.openTicket(tables, input),
  }),
  triage: mutation({
    access,
    args: z.object({ ticket: text, agent: text, status: text, tag: text }),
    run: ({ tables }, input) => BODIES.triage(tables, input),
  }),
});
