namespace RaftLog.Cli.Clusters;

/// <summary>The warning of each command after which a running consumer's offset can name another record.</summary>
internal static class BranchWarning
{
    internal const string StopConsumers =
        "Warning: consumers that are not group members, that seek, or that commit explicit offsets must be stopped first, or they can skip new records.";
}
