import { openTab } from '../browser.js';
import { check, click, sees } from '../checks.js';
import { commit } from '../cluster.js';
import { act, fill, inspect, openTransaction, values } from './scene.js';

const forbidden = /status of 403/;
const passwords = { password: 'p', repeated: 'p' };

/** The view, the button, the dialog's input, and the ACL that the error must name. */
const changes = [
    ['topics/ledger/configs?q=retention.ms', 'Edit retention.ms', { value: '1' }, "AlterConfigs on topic 'ledger'"],
    ['topics/ledger', 'Add partitions', { count: '2' }, "Alter on topic 'ledger'"],
    ['topics/ledger', 'Delete', { confirmation: 'ledger' }, "Delete on topic 'ledger'"],
    ['groups/auditors', 'Delete', { confirmation: 'auditors' }, "Delete on group 'auditors'"],
    ['groups/auditors', 'Delete offsets', { confirmation: 'ledger' }, "Delete on group 'auditors'"],
    ['users', 'Create a user', { name: 'new', ...passwords }, 'Alter on the cluster'],
    ['users', 'Change password of viewer', passwords, 'Alter on the cluster'],
    ['users', 'Delete viewer', { confirmation: 'viewer' }, 'Alter on the cluster'],
    ['acls', 'Create ACLs', { principal: 'viewer', resourceName: 'ledger', operation: ['read'] }, 'Alter on the cluster'],
    ['acls', 'Delete the ACL that allows User:viewer Describe on all groups', {}, 'Alter on the cluster'],
    ['quotas', 'Set quotas', { producer_byte_rate: '1' }, 'AlterConfigs on the cluster'],
    ['transactions', 'Abort bookkeeper', {}, "Write on transactional id 'bookkeeper'"],
    ['reassignments', 'Reassign a partition', { topic: 'ledger', replicas: '3, 2, 1' }, 'Alter on the cluster'],
];

export async function denied({ browser, cluster, tab, viewer, kafka, api, create }) {
    await create('ledger', values(3));
    await commit(kafka, 'auditors', 'ledger', [1]);
    const transaction = await openTransaction(kafka, 'bookkeeper', 'ledger');
    const seesDenial = async (page, address, acl) => {
        await page.go(address);
        await sees(page.locator('.empty'), `lacks the permission ${acl}`);
    };

    await api('users', { name: 'guest', password: 'p' });
    const guest = await openTab(browser, cluster.origin(), { httpCredentials: { username: 'guest', password: 'p' } });
    for (const address of ['users', 'acls', 'quotas', 'transactions', 'reassignments'])
        await check(
            `without any ACL, the page names the missing ACL: ${address}`,
            guest,
            () => seesDenial(guest, address, 'Describe on the cluster'),
            forbidden,
        );
    await guest.close();

    const reads = async () => {
        await seesDenial(viewer, 'quotas', 'DescribeConfigs on the cluster');
        await inspect(viewer, 'denied-page');
        await seesDenial(viewer, 'topics/__consumer_offsets', 'Read');
        await seesDenial(viewer, 'topics/ledger', 'Read');
        await viewer.getByRole('button', { name: 'Export' }).waitFor({ state: 'detached' });
        await click(viewer, 'Trim');
        await fill(viewer, { before: 'end' });
        await sees(viewer.getByRole('alert'), "Delete on topic 'ledger'");
        await inspect(viewer, 'denied-dialog');
    };
    await check('with only Describe: no quotas, records, export or trim preview', viewer, reads, forbidden);

    const describeConfigs = (resourceType, resourceName) => ({
        principal: 'User:viewer',
        operation: 'describeConfigs',
        resourceType,
        resourceName,
    });
    await api('acls', { acls: [describeConfigs('topic', 'ledger'), describeConfigs('cluster', 'kafka-cluster')] });
    for (const [address, button, fields, acl] of changes) {
        const steps = async () => {
            await viewer.go(address);
            await act(viewer, button, fields);
            await sees(viewer.getByRole('dialog').getByRole('alert'), `User:viewer lacks the permission ${acl}`);
        };
        await check(`without the ACL, the change is denied: ${address}, ${button}`, viewer, steps, forbidden);
    }

    await check('denials are audited, and the denied abort has left the transaction intact', tab, async () => {
        await transaction.commit();
        await tab.go('events?kind=audit&q=bookkeeper');
        await sees(tab, /User:viewer .*lacks Write/);
    });
}
