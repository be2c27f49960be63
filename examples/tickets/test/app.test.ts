/** The app without a node or a page. The test decides when its jobs run. */
import { startApp } from "@khonsu/app";
import { Khonsu } from "@khonsu/core";
import { expect, test } from "vitest";
import tickets from "../src/app.ts";

test("a hold ends after two minutes, and can then no longer be paid", async () => {
  await using db = await Khonsu.open();
  await using running = await startApp(tickets, db, { jobs: "manual" });
  const [ann, bob] = [running.as({ id: "ann" }), running.as({ id: "bob" })];
  const id = await ann.book({ show: "Recital" });
  await expect(bob.pay({ id })).rejects.toMatchObject({ code: "NOT_FOUND" });
  await running.runJobs(Date.now() + 60_000);
  await expect(bob.book({ show: "Recital" })).rejects.toMatchObject({ code: "SOLD_OUT" });
  await running.runJobs(Date.now() + 120_000);
  await expect(ann.pay({ id })).rejects.toMatchObject({ code: "NOT_FOUND" });
  await bob.book({ show: "Recital" });
});

test("no writer can oversell a show, or delete one that has tickets", async () => {
  await using db = await Khonsu.open();
  await using running = await startApp(tickets, db, { jobs: "manual" });
  await running.as({ id: "ann" }).book({ show: "Gala" });
  await expect(db.transact((tx) => tx.table("shows").update("Gala", { left: -1 }))).rejects.toThrow(
    /notOversold/,
  );
  await expect(db.transact((tx) => tx.table("shows").delete("Gala"))).rejects.toThrow(/ofShow/);
});
