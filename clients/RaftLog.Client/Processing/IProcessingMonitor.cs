namespace RaftLog.Client.Processing;

/// <summary>Receives the progress and the problems of a handler, for a health check. Must be thread-safe.</summary>
internal interface IProcessingMonitor
{
    void BeginProcessing(TopicPartition partition, long offset);

    void EndProcessing(TopicPartition partition, long offset);

    /// <summary>Counts an attempt that was not cancelled. The failure is null for a success.</summary>
    void CountAttempt(TopicPartition partition, long offset, Exception? failure);

    /// <summary>Marks a record as blocked until a dependency recovers or an operator intervenes.</summary>
    void SetStalled(TopicPartition partition, long offset, string reason);

    /// <summary>Clears that mark, because the record was processed or released.</summary>
    void ClearStalled(TopicPartition partition, long offset);

    /// <summary>Records that consumption has failed permanently or for the call timeout. It is retried.</summary>
    void SetConsumeFailure(string reason);

    void ClearConsumeFailure();
}
