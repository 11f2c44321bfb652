/** The file formats of a record export. */

import type { Bytes, LogRecord } from '../api/shapes';
import { asUtf8, detect, fromBase64 } from './decode';

export interface ExportFormat {
    readonly extension: string;
    readonly mediaType: string;
    readonly header: string;
    readonly line: (topic: string, record: LogRecord) => string;
}

/** The lossless format that `raftlog produce --format json` reads. Decoded data is added as in `raftlog consume -o jsonl`. */
export const jsonLines: ExportFormat = {
    extension: 'jsonl',
    mediaType: 'application/jsonl',
    header: '',
    line(topic, record) {
        const origin = JSON.stringify({ topic, partition: record.partition });
        const content = JSON.stringify({
            timestamp: timeOf(record),
            ...fieldOf('key', record.key, asUtf8),
            ...fieldOf('value', record.value, asUtf8),
            headers: headersOf(record, asUtf8),
        });
        // The offset is inserted as text, because it can exceed the precision of a JavaScript number.
        return `${origin.slice(0, -1)},"offset":${record.offset},${content.slice(1, -1)}${decodedOf('key', record.key)}${decodedOf('value', record.value)}}\n`;
    },
};

/** RFC 4180, with a byte order mark so that spreadsheets detect UTF-8. */
export const csv: ExportFormat = {
    extension: 'csv',
    mediaType: 'text/csv',
    header: '\ufefftopic,partition,offset,timestamp,key,value,headers,keyBase64,valueBase64\r\n',
    line(topic, record) {
        const { key, keyBase64 } = shownFieldOf('key', record.key);
        const { value, valueBase64 } = shownFieldOf('value', record.value);
        const headers = record.headers.length > 0 ? JSON.stringify(headersOf(record, asShownText)) : null;
        // Base64 may start with a plus sign, but has no parenthesis for a function call.
        const texts = [...[key, value, headers].map(cell), ...[keyBase64, valueBase64].map((text) => (text == null ? '' : `"${text}"`))];
        return `${[cell(topic), record.partition, record.offset, timeOf(record), ...texts].join()}\r\n`;
    },
};

/** Returns undefined for bytes that a format does not write as text. */
type TextDecoding = (data: Uint8Array) => string | undefined;

/** Rejects the bytes that the record table shows as hex. Unlike JSON, CSV cannot escape control characters. */
function asShownText(data: Uint8Array): string | undefined {
    return detect(data) === 'hex' ? undefined : asUtf8(data);
}

/** Text goes in the field `name`, and other bytes in `nameBase64`. */
function fieldOf(name: string, part: Bytes | null, decode: TextDecoding): Record<string, string | null> {
    if (!part) return { [name]: null };
    const text = decode(fromBase64(part.base64));
    return text === undefined ? { [`${name}Base64`]: part.base64 } : { [name]: text };
}

/** Decoded data goes in the field `name`, and its stored bytes in `nameBase64`. */
function shownFieldOf(name: string, part: Bytes | null): Record<string, string | null> {
    return part?.decoded?.json ? { [name]: part.decoded.json, [`${name}Base64`]: part.base64 } : fieldOf(name, part, asShownText);
}

/** Returns further JSON members. The broker's JSON is inserted as text, so that large numbers keep their precision. */
function decodedOf(name: string, part: Bytes | null): string {
    if (!part?.decoded?.json) return '';
    const { schemaId, json } = part.decoded;
    return `,"${name}SchemaId":${/^\d+$/.test(schemaId) ? schemaId : JSON.stringify(schemaId)},"${name}Decoded":${json}`;
}

function headersOf({ headers }: LogRecord, decode: TextDecoding) {
    return headers.map(({ key, value }) => ({ ...fieldOf('key', key, decode), ...fieldOf('value', value, decode) }));
}

/** Returns null for a timestamp that is absent or beyond the year 9999. */
function timeOf({ timestamp }: LogRecord): string | null {
    const time = new Date(Number(timestamp));
    return time.getTime() >= 0 && time.getUTCFullYear() <= 9999 ? time.toISOString() : null;
}

/** A leading apostrophe keeps a spreadsheet from evaluating a producer's text as a formula. Null is an unquoted empty cell. */
function cell(text: string | null | undefined): string {
    if (text == null) return '';
    const isFormula = /^(\s*[=+\-@]|[\t\r])/.test(text) && !/^-\d+(\.\d+)?$/.test(text);
    return `"${isFormula ? "'" : ''}${text.replaceAll('"', '""')}"`;
}
