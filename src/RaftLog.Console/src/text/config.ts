import { bytes, duration } from './format';

/** Describes a config value in readable units, if that helps. */
export function meaningOf(name: string, value: string): string | undefined {
    if (value === '9223372036854775807' || (value === '-1' && name.includes('retention'))) return 'no limit';
    if (!(Number(value) >= 1024)) return undefined;
    return name.endsWith('.ms') ? duration(Number(value)) : name.endsWith('.bytes') ? bytes(Number(value)) : undefined;
}

export function unitHint(name: string): string | undefined {
    if (name.endsWith('.ms')) return 'Milliseconds, or a number with s, m, h or d.';
    return name.endsWith('.bytes') ? 'Bytes, or a number with KiB, MiB, GiB or TiB.' : undefined;
}
