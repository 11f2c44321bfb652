namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>The parts that two records must share. Each includes the earlier ones.</summary>
internal enum Likeness
{
    Topic,
    Key,
    Content,
}
