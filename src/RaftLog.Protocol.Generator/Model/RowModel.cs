namespace RaftLog.Protocol.Generator.Model;

/// <summary>A class with fields: a message's own body, or one of its rows.</summary>
internal sealed record RowModel(string Name, EquatableArray<FieldModel> Fields)
{
    /// <summary>The untagged fields, in wire order.</summary>
    public IEnumerable<FieldModel> Ordinary => Fields.Where(static item => !item.IsTagged);

    /// <summary>The fields of the tagged section, by tag.</summary>
    public IEnumerable<FieldModel> Tagged =>
        Fields.Where(static item => item.IsTagged).OrderBy(static item => item.Tag);

    /// <summary>The shallow heap size of an instance.</summary>
    public int ObjectSize => 16 + Fields.Sum(static item => item.ObjectSize);
}
