using RaftLog.Admin.Models;

namespace RaftLog.Cli.Backups;

/// <summary>Connects the groups' coordinators with a restored topic, which has a new topic id.</summary>
internal sealed class RestoredGroups(BackupApi api, string topic)
{
    /// <summary>Subscribes the share groups to the topic, and backs up the groups' new records.</summary>
    /// <param name="shareGroups">The share groups that have state in the topic.</param>
    internal async Task ConnectAsync(IReadOnlyList<string> shareGroups)
    {
        if (shareGroups.Count == 0)
            return;
        await SubscribeAsync(shareGroups);

        // The backup's offsets name the old topic id, so a restored cluster would not continue from them.
        if (await BackUpAsync() is [var first, ..])
            api.Run.Terminal.WriteLines($"Warning: the groups' offsets are not backed up yet. {first.Problem}");
    }

    /// <summary>
    /// Without a subscription, a group's state holds back retention, but cannot be described or deleted. A group that
    /// was deleted is created again.
    /// </summary>
    private async Task SubscribeAsync(IReadOnlyList<string> shareGroups)
    {
        foreach (var group in shareGroups)
        {
            try
            {
                await (await api.Run.ConnectAdminAsync()).Shares.AddTopicAsync(group, topic, api.Run.Token);
            }
            catch (Exception e) when (e is RaftLogException or CliException)
            {
                api.Run.Terminal.WriteLines(
                    $"Warning: share group {group} could not be subscribed to {topic}. Start one of its workers before you describe, set up or delete the group. {e.Message}"
                );
            }
        }
    }

    private async Task<IReadOnlyList<BackupProblem>> BackUpAsync() =>
        (await api.BackUpAsync(new(Topics: [Coordination.Metadata.TopicNames.ConsumerOffsets]))).Incomplete;
}
