namespace RaftLog.Replication.Transactions;

/// <summary>
/// The partition command that forgets all producers and their open transactions: u8 type, u8 version. A mirror's source
/// may assign the same producer ids as this cluster, so a new producer could be fenced or taken for a duplicate.
/// </summary>
internal static class ClearProducersCommand
{
    internal const byte Type = 6;

    private const byte Version = 1;

    internal static byte[] ToBytes() => [Type, Version];

    /// <summary>True if the command is of this type.</summary>
    /// <exception cref="InvalidDataException">A later version of RaftLog wrote the command.</exception>
    internal static bool Matches(ReadOnlySpan<byte> command) =>
        command switch
        {
            [Type, Version] => true,
            [Type, ..] => throw new InvalidDataException(
                "Unsupported producer command: it was written by an unknown version of RaftLog."
            ),
            _ => false,
        };
}
