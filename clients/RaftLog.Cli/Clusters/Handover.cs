namespace RaftLog.Cli.Clusters;

/// <summary>A broker gives up its vote on the metadata.</summary>
/// <param name="Leaving">The broker.</param>
/// <param name="Heir">Who gets a vote in its place; null when nobody does.</param>
/// <param name="Voters">How many vote afterwards.</param>
internal sealed record Handover(QuorumMember Leaving, QuorumMember? Heir, int Voters)
{
    /// <summary>For the plan of a <see cref="Change"/>.</summary>
    internal string Plan => Heir is null ? $"take its vote on the metadata, which leaves {Wording.Count(Voters, "voter")}" : $"give its vote on the metadata to broker {Heir.Id}";

    internal Row ToRow() => new() { { "heir", Heir?.Id }, { "voters", Voters } };

    /// <summary>The heir votes first, so that there are never fewer voters than in the end.</summary>
    internal async Task RunAsync(AdminClient admin, CancellationToken ct)
    {
        if (Heir is not null) await admin.AddVoterAsync(new NewVoter(Heir.Id, Heir.DirectoryId), ct);
        await admin.RemoveVoterAsync(Leaving.Id, Leaving.DirectoryId, ct);
    }
}
