import { pathOf, remove } from '../../api/client';
import type { Topic } from '../../api/shapes';
import { ConfirmDialog } from '../../parts/confirm';
import { queryString } from '../../shell/route';
import { bytes, plural } from '../../text/format';

export function deleteTopicDialog({ id, summary }: Topic): ConfirmDialog {
    const records = summary.records === null ? 'all their records' : `about ${plural(summary.records, 'record')} (${bytes(summary.bytes)})`;
    return new ConfirmDialog({
        heading: `Delete the topic ${summary.name}`,
        submitLabel: 'Delete the topic',
        consequence: `This permanently deletes ${plural(summary.partitions, 'partition')} with ${records}, and every group's offsets in this topic. If auto-creation is enabled, a running client can create the topic again.`,
        typedName: summary.name,
        apply: () => remove(pathOf('topics', summary.name) + queryString({ topicId: id })),
        receipt: `Deleted the topic ${summary.name}.`,
    });
}
