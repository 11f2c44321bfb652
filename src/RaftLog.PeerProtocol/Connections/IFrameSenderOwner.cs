namespace RaftLog.PeerProtocol.Connections;

/// <summary>Callbacks from a <see cref="FrameSender"/> to its connection. Called with no lock held.</summary>
internal interface IFrameSenderOwner
{
    /// <summary>Called when a write fails. The connection is then unusable.</summary>
    void OnSendFailed(Exception exception);

    /// <summary>Called when the data queue has drained to half its limit.</summary>
    void OnCapacityAvailable();
}
