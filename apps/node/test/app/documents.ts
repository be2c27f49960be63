/** An app whose results are as large as the caller likes. */
import { app } from "@khonsu/app";
import { z } from "zod";

const { query, define } = app({ tables: {} });

export default define({
  document: query({ access: "public", args: z.number(), run: (_, length) => "x".repeat(length) }),
});
