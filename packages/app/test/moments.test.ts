/** AP-20, AP-25, AP-26: what the subscriptions of one client show together. */
import { howMany } from "@khonsu/properties/how-many";
import { describe, expect, test } from "vitest";
import { z } from "zod";
import { Prng } from "../../testkit/src/simulator/prng.ts";
import { app } from "../src/index.ts";
import { LocalChannel } from "../src/live/local-channel.ts";
import { PageList } from "../src/watch/page-list.ts";
import type { Watch } from "../src/watch/watch.ts";
import { Account, add, type Body, bank } from "./bank.ts";
import { embedded, STORES, start, type TestStore } from "./stores.ts";

const BANKS = ["north/accounts", "south/accounts", "east/accounts", "west/accounts"];
const page = z.object({ after: z.string().optional(), until: z.string().optional(), limit: z.int() });

async function open(subject: TestStore, prng: Prng) {
  const { query, mutation, define } = app({
    tables: Object.fromEntries(BANKS.map((name) => [name, Account])),
  });
  const definition = define({
    balance: query({
      args: z.int(),
      async run({ tables }, bank) {
        const account = await tables[BANKS[bank]!]!.get("all");
        if (prng.chance(0.3)) await subject.runtime.sleep(prng.exponential(10));
        return account?.balance ?? 0;
      },
    }),
    add: mutation({
      args: z.array(z.tuple([z.int(), z.int()])),
      async run({ tables }, changes) {
        for (const [bank, amount] of changes) {
          const table = tables[BANKS[bank]!]!;
          table.upsert({ owner: "all", balance: ((await table.get("all"))?.balance ?? 0) + amount });
        }
      },
    }),
    open: mutation({
      args: z.string(),
      run: ({ tables }, owner) => tables[BANKS[0]!]!.insert({ owner, balance: 0 }),
    }),
    list: query({ args: z.object({ page }), run: ({ tables }, { page }) => tables[BANKS[0]!]!.page(page) }),
  });
  return (await start(definition, subject)).running;
}

describe.each(STORES)("on %s", (_, openStore) => {
  test("a page never shows half of a transfer, and keeps changing while transfers continue", async () => {
    for (let seed = 1; seed <= howMany(2, 30); seed++) {
      await using subject = await openStore();
      const prng = new Prng(seed);
      const running = await open(subject, prng);
      const [ann, bob] = [running.as({ id: "ann" }), running.as({ id: "bob" })];
      const [balances, sums] = [new Map<number, number>(), [] as number[]];
      const render = () => sums.push([...balances.values()].reduce((sum, each) => sum + each));
      for (const bank of BANKS.keys())
        ann.balance.subscribe(bank, ({ data }) => {
          if (balances.set(bank, data!).size === BANKS.length) queueMicrotask(render);
        });
      for (let amount = 1; amount <= 60; amount++) {
        const [from, to] = prng.shuffled([...BANKS.keys()]);
        void (prng.chance(0.1) ? ann : bob).add([
          [from!, -amount],
          [to!, amount],
        ]);
        await subject.runtime.elapse(prng.exponential(20));
      }
      expect([new Set(sums), sums.length > 10], `seed ${seed}`).toEqual([new Set([0]), true]);
    }
  });

  test("each result of a busy client includes exactly the mutations that it is said to", async () => {
    await using subject = await openStore();
    const prng = new Prng(1);
    await using running = await open(subject, prng);
    const channel = new LocalChannel(running, { kind: "user", user: { id: "ann", issuer: "", claims: {} } });
    const calls: ReturnType<typeof channel.call>[] = [];
    const [balances, shown, pending]: number[][] = [[], [], []];
    const countOf = (wanted: string) => calls.filter(({ effects }) => effects === wanted).length;
    const onReplies = ([reply]: readonly string[]) => {
      balances!.push(JSON.parse(reply!).result);
      shown!.push(countOf("shown"));
      pending!.push(countOf("absent"));
    };
    channel.watch({ name: "balance", parts: ["0"] }, { onReplies, onEnd() {}, onConnectionChange() {} });
    for (let i = 0; i < 100; i++, await subject.runtime.elapse(prng.exponential(4)))
      calls.push(channel.call("add", "[[0,1]]"));
    await subject.runtime.elapse(1000);
    expect([shown, shown!.at(-1), pending!.some((count) => count > 0)]).toEqual([balances, 100, true]);
  });

  test("the next page of a list sends only that page", async () => {
    await using subject = await openStore();
    await using running = await open(subject, new Prng(1));
    await subject.runtime.settle(
      Promise.all([..."abcdefghijkl"].map((owner) => running.as({ id: "ann" }).open(owner))),
    );
    const channel = new LocalChannel(running, { kind: "user", user: { id: "ann", issuer: "", claims: {} } });
    let [sentRows, shownRows] = [0, 0];
    const counting: Watch = (request, listener) =>
      channel.watch(request, {
        ...listener,
        onReplies(replies) {
          sentRows += replies.join().match(/owner/g)?.length ?? 0;
          listener.onReplies(replies);
        },
      });
    const list = new PageList(counting, "list", {}, 2, ({ data }) => (shownRows = data?.rows.length ?? 0));
    for (let pages = 1; pages <= 6; pages++, list.loadMore()) await subject.runtime.elapse(500);
    expect([shownRows, sentRows]).toEqual([12, 12]);
  });
});

test("a reply waits for a slow first result, also if a round is waiting for its mutation", async () => {
  await using subject = await embedded();
  const { runtime } = subject;
  const slowRead: Body = async ({ tables }) => {
    const balance = (await tables.accounts.get("ann"))?.balance ?? 0;
    return (await runtime.sleep(100)) ?? balance;
  };
  const slowAdd: Body = async (context) => (await runtime.sleep(20)) ?? add(context, "ann", 1);
  const ann = (
    await start(
      bank(() => 0, slowRead, slowAdd),
      subject,
    )
  ).running.as({ id: "ann" });
  const seen: unknown[] = [];
  ann.inspect.subscribe(0, () => {});
  ann.inspect.subscribe(1, ({ data }) => seen.push(data));
  await runtime.settle(ann.perform(2));
  expect(seen).toEqual([1]);
});
