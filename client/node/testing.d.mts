//  The types of "stint/testing"
//  SPDX-License-Identifier: MPL-2.0

export interface PrivateBroker {
    readonly endpoint: string;
    /** Ends the broker, removes its files and restores the environment. */
    close(): Promise<void>;
}

/**
 * Starts an ephemeral broker. Until it is closed, $STINT_BROKER names it and $STINT_KEY_FILE is
 * unset, so new clients, workers and child processes use it. `flags` are added to the command line
 * of stint-broker, which ignores the settings of the machine. The broker ends with this process at
 * the latest.
 *
 * Throws if there is no stint-broker, or if it does not start.
 */
export function privateBroker(...flags: string[]): Promise<PrivateBroker>;
