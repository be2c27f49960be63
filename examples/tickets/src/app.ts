/** The tables, migrations and functions. They run in the node, and the page imports only their type. */
import { AppError, app } from "@khonsu/app";
import { date, rowType } from "@khonsu/core";
import { Int32, Utf8 } from "apache-arrow";
import { z } from "zod";

const Show = rowType({ name: new Utf8(), left: new Int32() }, { key: "name" });
const Ticket = rowType(
  { id: new Utf8(), show: new Utf8(), owner: new Utf8(), bookedAt: date() },
  { key: "id", indexes: { byOwner: { on: ["owner", "bookedAt"] }, byShow: { on: ["show", "owner"] } } },
);

const TICKETS_PER_SHOW = 4;

const { query, mutation, define } = app({
  tables: { shows: Show, tickets: Ticket },
  // Each runs once per store. Add new ones at the end.
  migrations: [
    {
      name: "first season",
      async run({ tables: { shows } }) {
        await shows.insert({ name: "Gala", left: 100 });
        await shows.insert({ name: "Matinee", left: 40 });
      },
    },
    { name: "recital", run: ({ tables }) => tables.shows.insert({ name: "Recital", left: 1 }) },
  ],
});

/** `usePages` supplies this argument. */
const page = z.object({
  after: z.string().optional(),
  until: z.string().optional(),
  limit: z.int().min(1).max(100),
});

export default define({
  shows: query({ access: "public", run: async ({ tables }) => (await tables.shows.page()).rows }),

  myTickets: query({
    args: z.object({ page }),
    run: ({ tables, user }, { page }) =>
      tables.tickets.by("byOwner").page({ ...page, prefix: [user.id], reverse: true }),
  }),

  book: mutation({
    args: z.object({ show: z.string() }),
    async run({ tables: { shows, tickets }, user }, { show }) {
      const found = await shows.get(show);
      if (!found?.left) throw new AppError("SOLD_OUT", `${show} is sold out`);
      if ((await tickets.by("byShow").count({ prefix: [show, user.id] })) >= TICKETS_PER_SHOW)
        throw new AppError("TOO_MANY", `You can book at most ${TICKETS_PER_SHOW} tickets for one show`);
      await shows.update(show, { left: found.left - 1 });
      await tickets.insert({ id: crypto.randomUUID(), show, owner: user.id, bookedAt: new Date() });
    },
  }),

  cancel: mutation({
    args: z.object({ id: z.string() }),
    async run({ tables: { shows, tickets }, user }, { id }) {
      const ticket = await tickets.get(id);
      // A function decides which rows its user may touch.
      if (ticket?.owner !== user.id) throw new AppError("NOT_FOUND", "You have no such ticket");
      const show = await shows.get(ticket.show);
      await shows.update(ticket.show, { left: show!.left + 1 });
      await tickets.delete(id);
    },
  }),
});
