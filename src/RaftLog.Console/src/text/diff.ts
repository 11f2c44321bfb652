import { diffArrays } from 'diff';

export interface Run {
    readonly sign: ' ' | '+' | '-';
    readonly lines: readonly string[];
}

/** With more changed lines than this, the texts are shown as replaced. The search takes quadratic time. */
const maxEditLength = 1000;

/** Compares lines. It ignores a trailing comma, which JSON adds to the line before a new last item. */
export function diffLines(before: string[], after: string[]): Run[] {
    const comparator = (a: string, b: string) => a === b || `${a},` === b || a === `${b},`;
    const changes = diffArrays(before, after, { maxEditLength, comparator });
    return (
        changes?.map(({ added, removed, value }): Run => ({ sign: added ? '+' : removed ? '-' : ' ', lines: value })) ?? [
            { sign: '-', lines: before },
            { sign: '+', lines: after },
        ]
    );
}
