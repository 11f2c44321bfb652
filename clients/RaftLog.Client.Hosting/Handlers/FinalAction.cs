namespace RaftLog.Client.Hosting.Handlers;

/// <summary>The treatment of a record that has used up the attempts of its <see cref="RetryRule"/>.</summary>
internal enum FinalAction
{
    /// <summary>Writes it to the dead-letter topic; without that topic, the same as <see cref="KeepRetrying"/>.</summary>
    DeadLetter,

    /// <summary>Treats it as done.</summary>
    Skip,

    /// <summary>Retries it until it succeeds, and fails the health check meanwhile.</summary>
    KeepRetrying,
}
