/** An app without tables, with a function for each kind of caller. */
import { app } from "@khonsu/app";
import { z } from "zod";

const { query, mutation, define } = app({ tables: {} });

export default define({
  greet: query({
    access: "public",
    args: z.object({ name: z.string() }),
    run: (_, { name }) => `Hello, ${name}`,
  }),
  whoami: query({ run: ({ user }) => user.id }),
  read: query({ access: "internal", run: () => {} }),
  write: mutation({ access: "internal", run: () => {} }),
});
