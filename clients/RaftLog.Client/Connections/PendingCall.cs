using RaftLog.Client.Metadata;

namespace RaftLog.Client.Connections;

/// <summary>A request on its way. The connection tells it once what became of it: the answer, or that there will be none.</summary>
internal abstract class PendingCall(ApiKey api, IWireMessage request)
{
    internal ApiKey Api => api;

    internal IWireMessage Request => request;

    /// <summary>The version it is written in, and answered.</summary>
    internal short Version { get; set; }

    /// <summary>The newest version that means what the caller does.</summary>
    internal short VersionMax { get; set; } = short.MaxValue;

    internal int CorrelationId { get; set; }

    /// <summary>How long the answer may take.</summary>
    internal TimeSpan Timeout { get; init; }

    /// <summary>Finds out whether it is worth waiting for so long; null when it is in any case.</summary>
    internal LeaderWatch? Watch { get; init; }

    /// <summary>When the wait ends. The connection's own, as is <see cref="LookAt"/>.</summary>
    internal long Deadline { get; set; }

    /// <summary>When to look next whether the broker is still worth waiting for.</summary>
    internal long LookAt { get; set; }

    /// <summary>True when nobody waits any more.</summary>
    internal virtual bool IsOver => false;

    /// <summary>Takes the frame over that answers it, whose size is gone. No other answer is read meanwhile, so this is short and runs no program's code.</summary>
    /// <returns>What follows from the answer, for the connection to begin when it reads on.</returns>
    internal abstract ISequel Take(Payload frame);

    /// <summary>There will be no answer.</summary>
    internal abstract void Fail(Problem problem, bool mayHaveArrived);
}
