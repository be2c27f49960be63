/** Runs the compliance suite for storages on LevelDB on disk. */
import { howMany } from "@khonsu/properties/how-many";
import { storageSuite } from "@khonsu/testkit/storage-suite";
import { describe, test } from "vitest";
import { directoryMedium } from "./media.ts";

const histories = howMany(3, 40);

describe("LevelDB on disk", () => storageSuite({ test, factory: directoryMedium, histories }));
