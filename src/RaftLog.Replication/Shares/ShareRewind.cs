using RaftLog.Replication.State;
using RaftLog.Replication.Tiering;

namespace RaftLog.Replication.Shares;

/// <summary>Changes the share groups' delivery state in a manifest, before a restore.</summary>
public static class ShareRewind
{
    /// <summary>Returns the share groups that have a delivery state in a manifest.</summary>
    public static IEnumerable<string> GroupsOf(PartitionBackup backup) =>
        ReadShares(backup.Manifest.Sections)?.Updates.Select(static update => update.GroupId) ?? [];

    /// <summary>True if a share group has not finished the manifest's first record.</summary>
    public static bool HasUnfinishedStart(PartitionBackup backup) =>
        ReadShares(backup.Manifest.Sections)?.Updates.Any(update => update.StartOffset <= backup.StartOffset) == true;

    /// <summary>
    /// Gives a group the state of an earlier manifest. If that lacks the group, all records are delivered again.
    /// </summary>
    /// <returns>The changed manifest, and the group's start offset before and after; null if nothing changes.</returns>
    public static (PartitionBackup Backup, long From, long To)? Apply(
        PartitionBackup backup,
        string groupId,
        PartitionBackup? earlier
    )
    {
        if (ReadShares(backup.Manifest.Sections) is not { } shares)
            return null;
        var state = shares.Updates.Single(update => update.GroupId == groupId);
        var rewound = ReadShares(earlier?.Manifest.Sections)
            ?.Updates.FirstOrDefault(update => update.GroupId == groupId && update.Epoch == state.Epoch)
            ?? new ShareUpdate(groupId, state.Epoch, backup.StartOffset, []);
        var checkpoint = shares with
        {
            Updates = [.. shares.Updates.Select(update => update.GroupId == groupId ? rewound : update)],
        };
        var changed = WithShares(backup, checkpoint);
        if (changed.Manifest.Sections.SequenceEqual(backup.Manifest.Sections))
            return null;
        return (changed, state.StartOffset.Value, rewound.StartOffset.Value);
    }

    /// <summary>Removes the delivery state of all groups.</summary>
    public static PartitionBackup WithoutGroups(PartitionBackup backup) =>
        ReadShares(backup.Manifest.Sections) is { } shares ? WithShares(backup, shares with { Updates = [] }) : backup;

    private static PartitionBackup WithShares(PartitionBackup backup, ShareCommand checkpoint)
    {
        var manifest = backup.Manifest;
        var sections = SnapshotParts.Replace(manifest.Sections, ShareSection.DeliveriesTag, checkpoint.ToBytes());
        return backup with { Manifest = manifest with { Sections = sections } };
    }

    private static ShareCommand? ReadShares(ReadOnlySpan<byte> sections) =>
        SnapshotParts.Find(sections, ShareSection.DeliveriesTag) is { IsEmpty: false } part
            ? ShareCommand.Read(part)
            : null;
}
