/** Runs the compliance suite for storages on LevelDB, on disk and in memory. */

import { howMany, isLong } from "@khonsu/properties/how-many";
import { storageSuite } from "@khonsu/testkit/storage-suite";
import { describe, test } from "vitest";
import { directoryMedium, memoryMedium, unconfiguredMedium } from "./media.ts";

const histories = howMany(3, 40);

describe("LevelDB on disk", () => storageSuite({ test, factory: directoryMedium, histories }));
describe("a Level with default encodings", () =>
  storageSuite({ test, factory: unconfiguredMedium, histories: 1 }));
// The medium above is in memory as well.
describe.runIf(isLong)("LevelDB in memory", () => storageSuite({ test, factory: memoryMedium, histories }));
