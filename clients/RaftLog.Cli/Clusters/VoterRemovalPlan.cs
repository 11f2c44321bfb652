namespace RaftLog.Cli.Clusters;

/// <summary>A plan to remove a broker from the metadata voters.</summary>
/// <param name="Leaving">The voter to remove.</param>
/// <param name="Replacement">The replacement voter, or null if there is none.</param>
/// <param name="Voters">The resulting number of voters.</param>
internal sealed record VoterRemovalPlan(QuorumMember Leaving, QuorumMember? Replacement, int Voters)
{
    /// <summary>The description used in the plan of a <see cref="PlannedChange"/>.</summary>
    internal string Plan =>
        Replacement is null
            ? $"remove it from the metadata quorum, which leaves {DisplayFormat.Count(Voters, "voter")}"
            : $"replace it as a metadata voter with broker {Replacement.Id}";

    internal Row ToRow() => new() { { "heir", Replacement?.Id }, { "voters", Voters } };

    /// <summary>Adds the replacement first, so that the voter count never drops below its final value.</summary>
    internal async Task RunAsync(AdminClient admin, CancellationToken ct)
    {
        if (Replacement is not null)
            await admin.AddVoterAsync(new NewVoter(Replacement.Id, Replacement.DirectoryId), ct);
        await admin.RemoveVoterAsync(Leaving.Id, Leaving.DirectoryId, ct);
    }
}
