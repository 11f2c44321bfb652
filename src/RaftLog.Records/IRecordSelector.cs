using RaftLog.Primitives;

namespace RaftLog.Records;

/// <summary>Says which records of a batch a <see cref="BatchFilter"/> keeps.</summary>
public interface IRecordSelector
{
    /// <summary>Asked once for each record, in order.</summary>
    bool Keeps(Offset offset, scoped in RecordView record);
}
