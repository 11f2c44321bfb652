/** Formats record bytes for display without altering their content. */

export type Format = 'json' | 'text' | 'hex';

export interface Token {
    readonly kind: 'name' | 'string' | 'literal' | 'mark';
    readonly text: string;
}

const strict = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
const lenient = new TextDecoder('utf-8', { ignoreBOM: true });

/** Control, invisible and bidirectional characters, except tabs and line breaks. */
const hidden = /[\0-\x08\x0b\x0c\x0e-\x1f\x7f-\x9f\u061c\u200b\u200e\u200f\u2028-\u202e\u2060-\u206f\ufeff]/g;
const jsonToken = /"[^"\\]*(?:\\.[^"\\]*)*"|[{}[\],:]|[^\s{}[\],:"]+/g;
const indentMax = 32;

export function fromBase64(encoded: string): Uint8Array {
    const binary = atob(encoded);
    const data = new Uint8Array(binary.length);
    for (let i = 0; i < data.length; i++) data[i] = binary.charCodeAt(i);
    return data;
}

/** Picks the richest format that represents the bytes accurately. Truncated bytes may end in an incomplete character. */
export function detect(data: Uint8Array, isTruncated = false): Format {
    let text: string;
    try {
        text = isTruncated ? new TextDecoder('utf-8', { fatal: true }).decode(data, { stream: true }) : strict.decode(data);
    } catch {
        return 'hex';
    }
    if (/[\0-\x08]/.test(text)) return 'hex';
    return /^\s*[{[]/.test(text) && isJson(text) ? 'json' : 'text';
}

export function asText(data: Uint8Array): string {
    return lenient.decode(data);
}

/** Returns undefined unless the bytes are valid UTF-8. */
export function asUtf8(data: Uint8Array): string | undefined {
    try {
        return strict.decode(data);
    } catch {
        return undefined;
    }
}

/** Escapes control, invisible and bidirectional characters. */
export function visible(text: string): string {
    return text.replace(hidden, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`);
}

export function isJson(text: string): boolean {
    try {
        JSON.parse(text);
        return true;
    } catch {
        return false;
    }
}

/** Indents valid JSON token by token. Parsing and printing it would round large numbers, reorder names and drop repeated ones. */
export function indented(json: string): Token[] {
    const parts = json.match(jsonToken) ?? [];
    let depth = 0;
    const newLine = (change: number) => `\n${'  '.repeat(Math.min((depth += change), indentMax))}`;
    return parts.map((text, i): Token => {
        if (/^[{[]/.test(text)) return { kind: 'mark', text: /^[}\]]/.test(parts[i + 1] ?? '') ? text : text + newLine(1) };
        if (/^[}\]]/.test(text)) return { kind: 'mark', text: /^[{[]/.test(parts[i - 1] ?? '') ? text : newLine(-1) + text };
        if (text === ',') return { kind: 'mark', text: text + newLine(0) };
        if (text === ':') return { kind: 'mark', text: ': ' };
        if (!text.startsWith('"')) return { kind: 'literal', text };
        return { kind: parts[i + 1] === ':' ? 'name' : 'string', text: visible(text) };
    });
}

export function hex(data: Uint8Array): string {
    return Array.from(data, (byte) => byte.toString(16).padStart(2, '0')).join(' ');
}

/** Formats sixteen bytes per line: offset, hex digits and ASCII. */
export function hexDump(data: Uint8Array): string {
    const lines = [];
    for (let start = 0; start < data.length; start += 16) {
        const line = data.subarray(start, start + 16);
        const ascii = Array.from(line, (byte) => (byte >= 0x20 && byte < 0x7f ? String.fromCharCode(byte) : '.')).join('');
        lines.push(`${start.toString(16).padStart(6, '0')}  ${hex(line).padEnd(47)}  ${ascii}`);
    }
    return lines.join('\n');
}
