namespace RaftLog.Primitives;

/// <summary>
/// Distinguishes a witness from a full replica by its uuid (ADR 0012). A witness uses the random (version 4) uuid of
/// its broker's data directory, with the version changed to 8. A witness therefore cannot be confused with a full
/// replica, even one that later replaces it on the same broker.
/// </summary>
public static class WitnessId
{
    private const int Version = 8;

    /// <summary>
    /// The uuid that a witness has on the broker whose data directory has <paramref name="nodeUuid"/>.
    /// </summary>
    public static Guid Of(Guid nodeUuid) => WithVersion(nodeUuid, Version);

    /// <summary>True for the uuid of a witness.</summary>
    public static bool IsWitness(Guid replicaUuid) => replicaUuid.Version == Version;

    private static Guid WithVersion(Guid uuid, int version)
    {
        Span<byte> bytes = stackalloc byte[16];
        uuid.TryWriteBytes(bytes, bigEndian: true, out _);
        bytes[6] = (byte)((bytes[6] & 0x0F) | (version << 4));
        return new Guid(bytes, bigEndian: true);
    }
}
