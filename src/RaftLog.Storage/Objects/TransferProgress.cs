namespace RaftLog.Storage.Objects;

/// <summary>Lets a store report that a request is transferring bytes, so that it is not timed out.</summary>
/// <remarks>The callback flows with the execution context, because it must pass through the stores' SDKs.</remarks>
public static class TransferProgress
{
    private static readonly AsyncLocal<Action?> Callback = new();

    /// <summary>The callback of the current request, which any thread may call at any time; null for none.</summary>
    public static Action? Current
    {
        get => Callback.Value;
        set => Callback.Value = value;
    }
}
