using RaftLog.Coordination.ConsumerGroups.Records;

namespace RaftLog.Coordination.ConsumerGroups;

/// <summary>
/// What a request or a timer comes to: records to append in their order, and answers, not all of them to whoever asked just now. The answers
/// are sent when the records, and everything appended before them, are committed.
/// </summary>
/// <remarks>The machine's one buffer: valid until its next decision.</remarks>
public sealed class GroupDecision
{
    private readonly List<GroupRecord> _records = [];
    private readonly List<TicketAnswer> _answers = [];

    /// <summary>The records to append and replay.</summary>
    public IReadOnlyList<GroupRecord> Records => _records;

    /// <summary>Who is to be told what.</summary>
    public IReadOnlyList<TicketAnswer> Answers => _answers;

    /// <summary>
    /// True when the answers state nothing that a failover could take back, such as those to heartbeats: they need not wait for what
    /// was appended before.
    /// </summary>
    public bool AnswersAtOnce { get; private set; }

    internal GroupDecision Begin()
    {
        _records.Clear();
        _answers.Clear();
        AnswersAtOnce = false;
        return this;
    }

    internal void Append(GroupRecord record) => _records.Add(record);

    /// <summary>Takes back what was decided about a group, since it has become another; what has ended stays ended.</summary>
    internal void Retract(string groupId) => _records.RemoveAll(record => record.GroupId == groupId && !record.IsEnd);

    internal void Answer(ITicket ticket, object response) => _answers.Add(new TicketAnswer(ticket, response));

    internal void NeedNotWait() => AnswersAtOnce = true;
}
