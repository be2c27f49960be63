/**
 * Tests that the survey finds the leaders of other shards, and sends no requests while no status page is in
 * use.
 */
import { expect, test } from "vitest";
import { admissionOf, bootstrapped } from "../../../test/directory-arbitraries.ts";
import { ManualRuntime } from "../../../test/manual-runtime.ts";
import { applyCommand } from "../apply.ts";
import type { CallNode } from "../directory.ts";
import { DIRECTORY_GROUP } from "../state.ts";
import { LeaderSurvey } from "./leader-survey.ts";

/** A fourth member, which has no replica yet, and the requests that it sends. */
function surveyOf(shards: number) {
  const { state } = applyCommand(bootstrapped(3, shards), { kind: "admit", admission: admissionOf(4) });
  const runtime = new ManualRuntime();
  const world = { asked: 0, leader: 2, isDown: false };
  const call: CallNode = async (node, request) => {
    world.asked++;
    if (world.isDown) throw new Error("down");
    expect(request).toMatchObject({ kind: "inspect" });
    expect(request.kind === "inspect" && request.group).not.toBe(DIRECTORY_GROUP);
    return { kind: "group", isLeader: node === world.leader, isStopping: false, voters: [], learners: [] };
  };
  const survey = new LeaderSurvey({ self: 4, directory: { state }, runtime, call });
  return { runtime, survey, world };
}

test("the leaders of remote shards are known soon after the first lookup, and tracked while lookups continue", async () => {
  const { runtime, survey, world } = surveyOf(3);
  expect(survey.leaderOf(0)).toBeUndefined();
  await runtime.pass(1);
  expect([0, 1, 2].map((shard) => survey.leaderOf(shard))).toEqual([2, 2, 2]);
  world.leader = 3;
  await runtime.pass(2000);
  expect(survey.leaderOf(0)).toBe(3);
  world.isDown = true;
  await runtime.pass(2000);
  expect(survey.leaderOf(0)).toBeUndefined();
  survey.close();
});

test("no requests are sent without lookups, and each round covers a limited number of shards", async () => {
  const { runtime, survey, world } = surveyOf(100);
  await runtime.pass(60_000);
  expect(world.asked).toBe(0);
  survey.leaderOf(0);
  await runtime.pass(500);
  expect(world.asked).toBe(3 * 64);
  await runtime.pass(1000);
  expect(world.asked).toBe(3 * 100);
  expect(survey.leaderOf(99)).toBe(2);
  await runtime.pass(60_000);
  const { asked } = world;
  await runtime.pass(60_000);
  expect(world.asked).toBe(asked);
});
