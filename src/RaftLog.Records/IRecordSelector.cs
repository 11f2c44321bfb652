using RaftLog.Primitives;

namespace RaftLog.Records;

/// <summary>Selects the records that a <see cref="BatchFilter"/> keeps.</summary>
public interface IRecordSelector
{
    /// <summary>Returns true to keep the record. Called once for each record, in order.</summary>
    bool Keeps(Offset offset, scoped in RecordView record);
}
