/** The calls of the functions: for a given request, and as scripts of pgbench that draw theirs. */
import { type Script as ScriptOf, scriptText } from "../../peers/postgres-application.ts";
import { upTo } from "../../workloads/workload.ts";
import { BOUNDS, MIX, PERCENT, SKEWS, type Skew, SYLLABLES } from "../workload/distributions.ts";
import { DISTRICTS } from "../workload/schema.ts";
import type { Terminals } from "../workload/terminal.ts";
import type { CustomerChoice, Kind, OrderRequest } from "../workload/transactions.ts";

/** pgbench sees no results, so the orders that roll back have their own script and can be counted. */
export type Script = ScriptOf<Kind | "rolledBack">;

/** pgbench draws only numbers, so the server spells the name. The number 0 stands for no name. */
export const LAST_NAME_SQL = `
create function last_name(number integer) returns text as $$
declare
  syllables constant text[] := '{${SYLLABLES}}';
  n integer := nullif(number, 0) - 1;
begin
  return syllables[n / 100 + 1] || syllables[n / 10 % 10 + 1] || syllables[n % 10 + 1];
end $$ language plpgsql immutable;`;

const ORDER_RESULTS = "null, null, null, null, null";

export function statementOf({ kind, input }: OrderRequest): string {
  const choice = (customer: CustomerChoice) =>
    typeof customer === "number" ? `${customer}, null` : `null, '${customer}'`;
  switch (kind) {
    case "newOrder": {
      const { w, d, customer, lines } = input;
      const arrays = (["item", "supplier", "quantity"] as const).map(
        (part) => `array[${lines.map((line) => line[part])}]`,
      );
      return `call new_order(${w}, ${d}, ${customer}, ${lines.length}, ${arrays}, ${ORDER_RESULTS});`;
    }
    case "payment": {
      const { w, d, customerW, customerD, customer, amount } = input;
      return `select payment(${w}, ${d}, ${customerW}, ${customerD}, ${choice(customer)}, ${amount});`;
    }
    case "orderStatus":
      return `select order_status(${input.w}, ${input.d}, ${choice(input.customer)});`;
    case "delivery":
      return `select delivery(${input.w}, ${input.carrier});`;
    case "stockLevel":
      return `select stock_level(${input.w}, ${input.d}, ${input.threshold});`;
  }
}

/** The distributions are those of `Terminal`, except that an order may repeat an item. */
export function scriptsOf({ scale, callers }: Terminals): Script[] {
  const { warehouses, items, customers, names } = scale;
  const homes = Math.ceil(warehouses / callers);
  const w = `(:client_id + ${callers} * random(0, ${homes - 1})) % ${warehouses} + 1`;
  const otherWarehouse = `(:w + random(0, ${Math.max(0, warehouses - 2)})) % ${warehouses} + 1`;
  const buyer = { w, d: uniform("district"), id: skewed(SKEWS.customer, customers) };
  const name = choose(happens("byName"), skewed(SKEWS.name, names), "0");

  const numbers = upTo(BOUNDS.lines[1]);
  const arrays = ["item", "supplier", "quantity"].map(
    (part) => `array[${numbers.map((n) => `:${part}${n}`)}]::integer[]`,
  );
  const newOrder = (itemOf: (line: number) => string) => {
    const variables: Record<string, string> = { ...buyer, lines: uniform("lines") };
    for (const n of numbers) {
      variables[`item${n}`] = itemOf(n);
      variables[`supplier${n}`] = choose(happens("remoteLine"), otherWarehouse, ":w");
      variables[`quantity${n}`] = uniform("quantity");
    }
    return scriptText(variables, `call new_order(:w, :d, :id, :lines, ${arrays}, ${ORDER_RESULTS})`);
  };
  const item = skewed(SKEWS.item, items);
  const payer = {
    remote: happens("remotePayment"),
    payer_w: choose(":remote", otherWarehouse, ":w"),
    payer_d: choose(":remote", uniform("district"), ":d"),
  };
  return [
    { kind: "newOrder", weight: MIX.newOrder * (100 - PERCENT.unknownItem), text: newOrder(() => item) },
    {
      kind: "rolledBack",
      weight: MIX.newOrder * PERCENT.unknownItem,
      text: newOrder((n) => choose(`:lines = ${n}`, `${items + 1}`, item)),
    },
    script(
      "payment",
      { ...buyer, ...payer, name, amount: uniform("amount") },
      "select payment(:w, :d, :payer_w, :payer_d, :id, last_name(:name), :amount)",
    ),
    script("orderStatus", { ...buyer, name }, "select order_status(:w, :d, :id, last_name(:name))"),
    script("delivery", { w, carrier: uniform("carrier") }, "select delivery(:w, :carrier)"),
    script(
      "stockLevel",
      { w, d: `:client_id % ${DISTRICTS.length} + 1`, threshold: uniform("threshold") },
      "select stock_level(:w, :d, :threshold)",
    ),
  ];
}

function script(kind: Kind, variables: Record<string, string>, statement: string): Script {
  return { kind, weight: MIX[kind] * 100, text: scriptText(variables, statement) };
}

function uniform(input: keyof typeof BOUNDS): string {
  return `random(${BOUNDS[input].join(", ")})`;
}

function skewed({ mask, offset }: Skew, count: number): string {
  return `((random(0, ${mask}) | random(1, ${count})) + ${offset}) % ${count} + 1`;
}

function happens(event: keyof typeof PERCENT): string {
  return `random(1, 100) <= ${PERCENT[event]}`;
}

function choose(condition: string, ifTrue: string, ifFalse: string): string {
  return `case when ${condition} then ${ifTrue} else ${ifFalse} end`;
}
