namespace RaftLog.Records;

/// <summary>A batch's timestamp type: attribute bit 3, and the topic's <c>message.timestamp.type</c>.</summary>
public enum TimestampType : byte
{
    /// <summary>Each record carries the time its producer gave it.</summary>
    CreateTime = 0,

    /// <summary>
    /// Every record's timestamp is the append time, stored as the batch's max timestamp. Record deltas are ignored.
    /// </summary>
    LogAppendTime = 1,
}
