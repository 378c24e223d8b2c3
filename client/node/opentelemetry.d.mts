//  The types of "stint/opentelemetry"
//  SPDX-License-Identifier: MPL-2.0

/**
 * Makes each push, attempt and step of this process a span of the global tracer provider. A second
 * call has no effect. Returns the function that undoes it. Needs the package `@opentelemetry/api`.
 */
export function instrument(): () => void;
