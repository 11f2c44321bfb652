using RaftLog.Admin.Models;

namespace RaftLog.Cli.Backups;

/// <summary>
/// Carries the consumer groups' offsets over to a restored topic. Deleting the old topic deletes them.
/// </summary>
internal sealed class ReplacedOffsets(Invocation run, Dictionary<string, Dictionary<TopicPartition, long>> byGroup)
{
    /// <exception cref="CliException">
    /// A group that has offsets in the topic is active, so they could not be set.
    /// </exception>
    internal static async Task<ReplacedOffsets> ReadAsync(Invocation run, string topic)
    {
        var admin = await run.ConnectAdminAsync();
        Dictionary<string, Dictionary<TopicPartition, long>> byGroup = [];
        await foreach (var group in admin.ListGroupsAsync(run.Token))
        {
            if (group.Type == "share")
                continue;
            var offsets = (await admin.ListGroupOffsetsAsync(group.GroupId, run.Token))
                .Where(each => each.Key.Topic == topic)
                .ToDictionary();
            if (offsets.Count == 0)
                continue;
            if (group.State != "Empty")
                throw new CliException(
                    ExitCode.Conflict,
                    "Nothing was restored.",
                    $"Group {group.GroupId} has offsets in {topic}, and is active.",
                    "Stop its consumers, so that its offsets can be kept."
                );
            byGroup[group.GroupId] = offsets;

            // If the command fails after the replacement, this line is the only copy.
            run.Terminal.WriteLines(
                $"Offsets of group {group.GroupId} to keep: {string.Join(", ", offsets.Select(static each => $"{each.Key} @{each.Value}"))}"
            );
        }

        return new ReplacedOffsets(run, byGroup);
    }

    /// <summary>Commits the offsets again, at most at the restored ends.</summary>
    internal async Task CommitAsync(IReadOnlyList<BackupPartition> restored)
    {
        var (admin, ends) = (
            await run.ConnectAdminAsync(),
            restored.ToDictionary(static each => each.Partition, static each => each.EndOffset.Value)
        );
        var kept = byGroup.ToDictionary(
            static group => group.Key,
            group =>
                group
                    .Value.Where(each => ends.ContainsKey(each.Key.Partition))
                    .ToDictionary(static each => each.Key, each => Math.Min(each.Value, ends[each.Key.Partition]))
        );
        foreach (var (group, offsets) in kept.Where(static group => group.Value.Count > 0))
            await admin.AlterGroupOffsetsAsync(group, offsets, run.Token);
    }
}
