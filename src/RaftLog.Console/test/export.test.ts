import { expect, test } from 'vitest';
import type { Bytes, LogRecord } from '../src/api/shapes';
import { csv, jsonLines } from '../src/text/export';

const bytesOf = (binary: string): Bytes => ({ base64: btoa(binary), size: binary.length, isTruncated: false });
const int = bytesOf('\0\0\0\x2a');

function recordOf(content: Partial<LogRecord>): LogRecord {
    return { partition: 0, offset: '0', timestamp: '0', key: null, value: null, headers: [], headerCount: 0, ...content };
}

/** Returns the columns key, value, headers, keyBase64 and valueBase64. */
function contentOf(content: Partial<LogRecord>): string {
    return csv.line('t', recordOf(content)).slice('"t",0,0,1970-01-01T00:00:00.000Z,'.length, -2);
}

test('CSV has a binary key in keyBase64', () => {
    expect(contentOf({ key: int })).toBe(',,,"AAAAKg==",');
});

test('CSV has a binary value in valueBase64', () => {
    expect(contentOf({ value: int })).toBe(',,,,"AAAAKg=="');
});

test('CSV has binary headers in Base64', () => {
    expect(contentOf({ headers: [{ key: bytesOf('\x01'), value: int }] })).toBe(
        ',,"[{""keyBase64"":""AQ=="",""valueBase64"":""AAAAKg==""}]",,',
    );
});

test('CSV keeps empty text, tabs and line breaks as text', () => {
    expect(contentOf({ key: bytesOf(''), value: bytesOf('a\tb\n') })).toBe('"","a\tb\n",,,');
});

test('JSON Lines keeps all valid UTF-8 as text', () => {
    expect(JSON.parse(jsonLines.line('t', recordOf({ key: int }))).key).toBe('\0\0\0*');
});
