/**
 * The logs pass the consensus suite on a real etcd while the network to it loses requests, responses, watches
 * and leases. `test:long` uses a three-member etcd, also with a healthy network and while members are killed
 * (ET-2, ET-3, ET-4, ET-8).
 */

import { howMany, isLong } from "@khonsu/properties/how-many";
import { consensusSuite } from "@khonsu/testkit/consensus-suite";
import { Prng } from "@khonsu/testkit/simulator";
import { afterAll, beforeAll, describe, test } from "vitest";
import { type Etcd, EtcdClient } from "../src/index.ts";
import { EtcdGroup } from "./etcd/etcd-group.ts";
import { EtcdProcesses, hasEtcd } from "./etcd/etcd-processes.ts";
import { FaultyEtcd } from "./etcd/faulty-etcd.ts";

const SEED = process.env.KHONSU_SEED ?? "1";

describe.runIf(hasEtcd)("on real etcd members", () => {
  let etcd: EtcdProcesses;
  let clients = 0;
  const connect = (): Etcd => new EtcdClient({ endpoints: etcd.endpoints });
  const connectBadly = (): Etcd => new FaultyEtcd(connect(), new Prng(`${SEED}/${clients++}`));

  beforeAll(async () => {
    etcd = await (await EtcdProcesses.start(howMany(1, 3))).ready();
  });
  afterAll(() => etcd.stop());

  if (isLong)
    describe("a group of three", () => consensusSuite({ test, factory: () => new EtcdGroup(3, connect) }));

  if (isLong)
    describe("a group of one", () => consensusSuite({ test, factory: () => new EtcdGroup(1, connect) }));

  describe(`a group of three whose network fails, with seed ${SEED}`, () =>
    consensusSuite({ test, factory: () => new EtcdGroup(3, connectBadly) }));

  if (isLong)
    describe("a group of three while etcd members are killed", () => {
      let killing: Promise<void>;
      let isOver = false;

      beforeAll(() => {
        killing = (async () => {
          for (let member = 0; !isOver; member = (member + 1) % 3) {
            await etcd.kill(member);
            await new Promise((resolve) => setTimeout(resolve, 1000));
            etcd.startMember(member);
            await new Promise((resolve) => setTimeout(resolve, 2000));
          }
        })();
      });
      afterAll(async () => {
        isOver = true;
        await killing;
      });

      consensusSuite({ test, factory: () => new EtcdGroup(3, connect) });
    });
});
