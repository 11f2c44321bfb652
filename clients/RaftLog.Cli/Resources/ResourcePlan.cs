namespace RaftLog.Cli.Resources;

/// <summary>The changes that make a cluster match a file, and what keeps it from matching.</summary>
/// <param name="prunes">True to delete what the file lacks.</param>
internal sealed class ResourcePlan(bool prunes)
{
    private readonly List<PlannedChange> _additions = [];
    private readonly List<PlannedChange> _deletions = [];

    /// <summary>The deletions come last, so that the command keeps the ACLs that it needs for the rest.</summary>
    internal List<PlannedChange> Changes => [.. _additions, .. prunes ? _deletions : []];

    /// <summary>The deletions that need <c>--prune</c>.</summary>
    internal IReadOnlyList<PlannedChange> Withheld => prunes ? [] : _deletions;

    internal bool Prunes => prunes;

    /// <summary>The differences that cannot be applied. With any of them, nothing is.</summary>
    internal List<string> Errors { get; } = [];

    /// <summary>The configs that the cluster rejects, and that are left out.</summary>
    internal List<string> Skipped { get; } = [];

    /// <summary>The existing users for which the file gives a password, which no API can compare.</summary>
    internal List<string> UncomparedPasswords { get; } = [];

    /// <summary>Returns the reason that the cluster rejects a request's content, or null.</summary>
    internal static async Task<string?> FindRejectionAsync(Task validation)
    {
        try
        {
            await validation;
            return null;
        }
        catch (RaftLogException e)
            when (e.ErrorCode
                    is ErrorCode.InvalidConfig
                        or ErrorCode.InvalidRequest
                        or ErrorCode.PolicyViolation
                        or ErrorCode.InvalidReplicationFactor
                        or ErrorCode.InvalidPartitions
                        or ErrorCode.InvalidTopicException
            )
        {
            return Phrases.WithPeriod(e.Problem.Description);
        }
    }

    /// <summary>Returns false, and records the error, if the cluster rejects a request's content.</summary>
    internal async Task<bool> ValidateAsync(string subject, Task validation)
    {
        if (await FindRejectionAsync(validation) is not { } rejection)
            return true;
        Errors.Add($"{subject}: {rejection}");
        return false;
    }

    /// <summary>Adds a change.</summary>
    /// <param name="action">Decides whether the change needs <c>--prune</c>.</param>
    /// <param name="subject">The resource and what happens to it, to follow the action.</param>
    /// <param name="details">The table of the affected configs, ACLs or limits.</param>
    /// <param name="apply">Makes the change.</param>
    internal void Add(
        ResourceKind kind,
        string? name,
        ResourceAction action,
        string subject,
        IEnumerable<Row> details,
        Func<Task> apply
    )
    {
        var verb = action.ToString().ToLowerInvariant();
        var row = new Row
        {
            { "section", ResourceFile.KeyOf(kind) },
            { "name", name },
            { "action", verb },
            { "details", Cell.Table(details) },
        };
        var changes = action == ResourceAction.Delete ? _deletions : _additions;

        // A topic that loses an override must not fall back to a default that is about to be deleted.
        changes.Insert(
            (kind, action) is (ResourceKind.BrokerDefaults, ResourceAction.Delete) ? 0 : changes.Count,
            new PlannedChange($"{verb} {subject}", $"{action}d {subject}.", row, apply) { NeedsEarlier = true }
        );
    }
}

internal enum ResourceAction
{
    Create,
    Change,
    Delete,
}
