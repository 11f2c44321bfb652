using RaftLog.Client.Admin;
using RaftLog.Client.Consuming;

namespace RaftLog.Cli.Groups;

/// <summary>Reads and sets a consumer group's offsets together with their metadata.</summary>
internal sealed class GroupCommits(RaftLogClient client, string group)
{
    private readonly GroupAdmin _groups = new(client.Core, new AdminCalls(client.Core));

    internal Task<Dictionary<TopicPartition, (long Offset, string? Metadata)>> ListAsync(CancellationToken ct) =>
        _groups.ListCommitsAsync(group, ct);

    internal Task AlterAsync(
        Dictionary<TopicPartition, (long Offset, string Metadata)> commits,
        CancellationToken ct
    ) => _groups.CommitAsync(group, CommitIdentity.NoMember, commits, ct);
}
