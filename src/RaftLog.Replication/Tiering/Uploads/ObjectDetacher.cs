using RaftLog.Primitives;
using RaftLog.Storage.Objects;

namespace RaftLog.Replication.Tiering.Uploads;

/// <summary>Copies the objects that a restored partition lists in other folders to its own folder.</summary>
internal sealed class ObjectDetacher(LeaderTerm leader, CatalogEditor editor, ObjectAudit audit)
{
    private LogIndex _next;
    private volatile bool _isDone;

    /// <summary>The audit during which lost objects were passed over; -1 if none was.</summary>
    private volatile int _incompleteAt = -1;

    /// <summary>Thread-safe.</summary>
    internal bool HasWork =>
        (!_isDone || (_incompleteAt >= 0 && audit.Count > _incompleteAt && audit.Lost.Count == 0))
        && leader.Storage.Folder.Detaches(leader.Partition.Id.TopicId);

    /// <summary>
    /// Copies up to <paramref name="count"/> objects, and commits them. Returns false if more are left.
    /// </summary>
    internal async Task<bool> CopySomeAsync(int count)
    {
        if (!HasWork)
            return true;
        if (_isDone)
            (_next, _isDone, _incompleteAt) = (LogIndex.Zero, false, -1);

        var (catalog, next, copied) = (editor.Current, _next, 0);
        await foreach (var row in FindForeignAsync(catalog.Rows))
        {
            if (await TryReadAsync(row, () => CopyAsync(row)) is { } copy)
            {
                (catalog, var position) = await editor.Objects.ExpandAsync(catalog, row.Start.Index);
                catalog = catalog.Replace(position, 1, copy);
            }

            next = row.End.Index;
            if (++copied == count)
                break;
        }

        if (catalog != editor.Current)
            await editor.CommitAsync(catalog);
        (_next, _isDone) = (next, copied < count);
        return _isDone;
    }

    private async IAsyncEnumerable<RemoteObject> FindForeignAsync(IEnumerable<RemoteObject> rows)
    {
        foreach (var row in rows.Where(row => row.End.Index > _next))
        {
            if (audit.Lost.Any(each => each.Row == row))
            {
                _incompleteAt = audit.Count;
            }
            else if (row.IsPage)
            {
                await foreach (
                    var child in FindForeignAsync(
                        await TryReadAsync(row, () => editor.Objects.ReadPageAsync(row)) ?? []
                    )
                )
                    yield return child;
            }
            else if (row.FolderIn(leader.Partition.Id) != leader.Folder)
            {
                yield return row;
            }
        }
    }

    private Task<RemoteObject> CopyAsync(RemoteObject row) =>
        leader.Storage.WithWriterAsync(async writer =>
        {
            var content = writer.Lend((int)row.StoredBytes);
            await editor.Objects.ReadWholeAsync(row, content);
            return await leader.PutAsync(row, content);
        });

    /// <summary>Returns null for a lost object or page, which is left to the audit.</summary>
    private async Task<T?> TryReadAsync<T>(RemoteObject row, Func<Task<T>> read)
        where T : class
    {
        try
        {
            return await read();
        }
        catch (ObjectStoreException e) when (e.IsBadObject)
        {
            audit.Suspect(row.Start.Offset);
            _incompleteAt = audit.Count;
            return null;
        }
    }
}
