/** Runs the compliance suite for storages on Levels in memory. */
import { isLong } from "@khonsu/properties/how-many";
import { storageSuite } from "@khonsu/testkit/storage-suite";
import { describe, test } from "vitest";
import { memoryMedium, unconfiguredMedium } from "./media.ts";

describe("a Level with default encodings", () =>
  storageSuite({ test, factory: unconfiguredMedium, histories: 1 }));
if (isLong) describe("LevelDB in memory", () => storageSuite({ test, factory: memoryMedium, histories: 40 }));
