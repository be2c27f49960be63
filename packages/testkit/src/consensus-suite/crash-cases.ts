/**
 * Crash cases: acknowledged commands survive. Any other command occurs at most once for each time that it was
 * proposed.
 */
import assert from "node:assert/strict";
import { command } from "./recording-application.ts";
import type { Cases, Replicas } from "./replicas.ts";

function countOf(names: readonly string[], name: string): number {
  return names.filter((each) => each === name).length;
}

async function crashAll(replicas: Replicas): Promise<void> {
  for (const id of replicas.ids) await replicas.crash(id);
  await replicas.openAll();
}

export const CRASH_CASES: Cases = {
  "acknowledged commands survive a simultaneous crash of all replicas": async (replicas) => {
    const names: string[] = [];
    for (let round = 0; round < 4; round++) {
      for (let i = 0; i < 10; i++) {
        names.push(`command ${round}.${i}`);
        await replicas.propose(replicas.id(i), names.at(-1)!);
      }
      await crashAll(replicas);
      assert.deepEqual(await replicas.agreed(), names);
    }
  },

  "acknowledged commands survive a crash with other proposals in progress": async (replicas) => {
    for (let round = 0; round < 5; round++) {
      const acknowledged = new Set<string>();
      const proposed: string[] = [];
      await replicas.barrier(replicas.id(0));
      for (let i = 0; i < 60; i++) {
        const name = `command ${round}.${i}`;
        proposed.push(name);
        const proposing = replicas.consensus(replicas.id(i)).propose(command(name));
        // Some of these proposals never get a response, which is the purpose of the case.
        proposing.then(
          () => acknowledged.add(name),
          () => {},
        );
      }
      await replicas.until("some are acknowledged", () => acknowledged.size > round * 5);
      const kept = [...acknowledged];
      await crashAll(replicas);
      const applied = await replicas.agreed();
      for (const name of kept) assert.equal(countOf(applied, name), 1, `${name} was acknowledged`);
      for (const name of proposed) assert.ok(countOf(applied, name) <= 1, `${name} is there twice`);
    }
  },

  "an in-doubt command can be proposed again, and appears once or twice, identically on all replicas": async (
    replicas,
  ) => {
    for (let round = 0; round < 5; round++) {
      const name = `command ${round}`;
      const id = replicas.id(round);
      await replicas.barrier(id);
      replicas
        .consensus(id)
        .propose(command(name))
        .catch(() => {});
      for (let tick = 0; tick < round; tick++) await Promise.resolve();
      await replicas.crash(id);
      await replicas.open(id);
      await replicas.propose(id, name);
      const applied = await replicas.agreed();
      assert.ok([1, 2].includes(countOf(applied, name)), `${name} is there ${countOf(applied, name)} times`);
    }
  },

  "a replica that has applied commands restarts with the same commands": async (replicas) => {
    await replicas.propose(replicas.id(0), "one");
    await replicas.propose(replicas.id(0), "two");
    const before = [...(await replicas.agreed())];
    for (const id of replicas.ids) {
      await replicas.crash(id);
      await replicas.open(id);
    }
    assert.deepEqual(await replicas.agreed(), before);
    await replicas.propose(replicas.id(0), "three");
    assert.deepEqual(await replicas.agreed(), [...before, "three"]);
  },
};

/** Cases for three or more replicas. */
export const MINORITY_CASES: Cases = {
  "while one replica is down the others continue, and it catches up": async (replicas) => {
    const names: string[] = [];
    for (const gone of replicas.ids) {
      await replicas.barrier(gone);
      await replicas.crash(gone);
      const left = replicas.ids.filter((id) => id !== gone);
      for (let i = 0; i < 80; i++) {
        names.push(`without ${gone}: ${i}`);
        await replicas.propose(left[i % left.length]!, names.at(-1)!);
      }
      await replicas.open(gone);
      assert.deepEqual(distinct(await replicas.agreed()), names);
    }
  },
};

/** Removes duplicates. A command that was in doubt while the leader was gone may occur twice. */
function distinct(names: readonly string[]): string[] {
  return [...new Set(names)];
}
