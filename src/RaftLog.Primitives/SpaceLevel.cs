namespace RaftLog.Primitives;

/// <summary>
/// The verdict of <see cref="FreeSpaceRule"/> on a broker's disk. The values are part of the peer protocol.
/// </summary>
public enum SpaceLevel : byte
{
    /// <summary>The broker accepts records and new replicas.</summary>
    Sufficient = 0,

    /// <summary>The broker accepts records for the replicas that it has, but copies no new replica.</summary>
    Low = 1,

    /// <summary>The broker accepts only the records that a partition cannot commit without it.</summary>
    Full = 2,
}
