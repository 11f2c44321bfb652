/** The dialogs that produce a record from a stored one. Both use its partition, because producers hash keys differently. */
import { pathOf, post } from '../../api/client';
import type { Bytes, LogRecord } from '../../api/shapes';
import { ConfirmDialog } from '../../parts/confirm';
import { asText, fromBase64 } from '../../text/decode';

const bytesOf = (part: Bytes | null) => part && { base64: part.base64 };

export function resendDialog(topic: string, { partition, offset, key, value, headers }: LogRecord): ConfirmDialog {
    return new ConfirmDialog({
        heading: `Send offset ${offset} again`,
        submitLabel: 'Send again',
        consequence: `A copy with the same key, value and headers is appended to partition ${partition}. Every consumer receives it.`,
        apply: () =>
            post(pathOf('topics', topic, 'records'), {
                partition,
                key: bytesOf(key),
                value: bytesOf(value),
                headers: headers.map((header) => ({ key: asText(fromBase64(header.key.base64)), value: bytesOf(header.value) })),
            }),
        receipt: `Sent a copy to partition ${partition}.`,
    });
}

export function tombstoneDialog(topic: string, { partition, key }: LogRecord): ConfirmDialog {
    return new ConfirmDialog({
        heading: 'Send a tombstone',
        submitLabel: 'Send the tombstone',
        consequence: `A record with this key and no value is appended to partition ${partition}. In a compacted topic, it deletes the key permanently.`,
        apply: () => post(pathOf('topics', topic, 'records'), { partition, key: bytesOf(key), value: null }),
        receipt: `Sent a tombstone to partition ${partition}.`,
    });
}
