using RaftLog.Coordination.ConsumerGroups;

namespace RaftLog.Server.Mirroring.Controlling;

/// <summary>The cluster that advances to a <see cref="Checkpoint"/>.</summary>
internal interface ICheckpointTarget
{
    MetadataImage Image { get; }

    long NowMs { get; }

    /// <summary>The schemas that the source had at this time are here; null if there is no such time yet.</summary>
    long? SchemasCopiedAtMs { get; }

    /// <summary>Asks the partitions' leaders how far they have copied.</summary>
    Task<MirrorReports> GatherAsync(CancellationToken ct);

    /// <inheritdoc cref="GroupFollower.WriteAsync"/>
    Task<List<MirrorProblem>> WritePositionsAsync(GroupSurvey survey, MirrorReports reports, CancellationToken ct);

    /// <summary>Trims the partitions that have a leader.</summary>
    Task TrimAsync(List<MirroredOffset> starts, CancellationToken ct);
}
