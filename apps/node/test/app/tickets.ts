/** The app that the tests deploy. */
import { AppError, app } from "@khonsu/app";
import { date, decimal, rowType } from "@khonsu/core";
import { Int32, Int64, Utf8 } from "apache-arrow";
import { z } from "zod";

const Show = rowType({ name: new Utf8(), left: new Int32(), price: decimal(9, 2) }, { key: "name" });
const Ticket = rowType(
  { show: new Utf8(), seat: new Int64(), owner: new Utf8(), at: date() },
  { key: ["show", "seat"], indexes: { byOwner: { on: ["owner"] } } },
);

const { query, mutation, define } = app({
  tables: { shows: Show, tickets: Ticket },
  migrations: [
    { name: "gala", run: ({ tables }) => tables.shows.insert({ name: "gala", left: 1000, price: "9.50" }) },
  ],
});

export default define({
  book: mutation({
    args: z.object({ show: z.string() }),
    async run({ tables: { shows, tickets }, user }, { show }) {
      const found = await shows.get(show);
      if (!found?.left) throw new AppError("SOLD_OUT", "No seats are left", { show });
      await shows.update(show, { left: found.left - 1 });
      await tickets.insert({ show, seat: BigInt(found.left), owner: user.id, at: new Date(0) });
      return found.left;
    },
  }),
  myTickets: query({
    run: async ({ tables, user }) => (await tables.tickets.by("byOwner").page({ prefix: [user.id] })).rows,
  }),
  addShow: mutation({
    access: "internal",
    args: z.object({ name: z.string(), left: z.int() }),
    run: ({ tables }, show) => tables.shows.upsert({ ...show, price: "1.00" }),
  }),
  allShows: query({ access: "public", run: ({ tx }) => tx.read("shows") }),
  echo: query({ access: "public", args: z.unknown(), run: (_, args) => args }),
  whoami: query({ access: "public", run: ({ user }) => user?.id ?? "nobody" }),
  claims: query({ run: ({ user }) => user.claims }),
  hang: query({ access: "public", run: () => new Promise<void>(() => {}) }),
  broken: mutation({
    access: "public",
    run() {
      void Promise.reject(new Error("forgotten"));
      throw new Error("a private detail");
    },
  }),
});
