namespace RaftLog.Protocol;

/// <summary>Reads the bit field in which a response reports a client's authorized operations (KIP-430).</summary>
public static class OperationBits
{
    /// <summary>The field's value when the client did not request it.</summary>
    public const int NotRequested = int.MinValue;

    /// <summary>True if the broker has reported the authorized operations, and they lack this one.</summary>
    public static bool Deny(int operations, AclOperation operation) =>
        operations != NotRequested && (operations & (1 << (int)operation)) == 0;
}
