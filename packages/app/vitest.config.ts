import { testConfig } from "@khonsu/properties/vitest-config";

export default testConfig;
