/**
 * `@khonsu/core/apache-arrow`: the copy of apache-arrow that this package uses, for the other packages of
 * Khonsu (AV-28). If a project has another version, npm gives each package that depends on apache-arrow its
 * own copy, and those would not understand each other's types. It may change in any release.
 */
export * from "apache-arrow";
