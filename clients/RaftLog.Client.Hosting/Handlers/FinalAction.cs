namespace RaftLog.Client.Hosting.Handlers;

/// <summary>The treatment of a record that has used up the attempts of its <see cref="RetryRule"/>.</summary>
internal enum FinalAction
{
    /// <summary>
    /// Writes the record to the next retry topic or the dead-letter topic. Without either, behaves like
    /// <see cref="KeepRetrying"/>.
    /// </summary>
    DeadLetter,

    /// <summary>Treats the record as processed.</summary>
    Skip,

    /// <summary>Retries the record until it succeeds. The health check fails in the meantime.</summary>
    KeepRetrying,
}
