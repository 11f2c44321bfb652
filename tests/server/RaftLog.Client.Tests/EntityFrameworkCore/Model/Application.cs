using System.Transactions;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;
using RaftLog.Client.EntityFrameworkCore;

namespace RaftLog.Client.Tests.EntityFrameworkCore.Model;

/// <summary>
/// One seed's use of a context. Each unit of work writes its number into an account, and adds a record with that
/// number. The application calls <c>KeepRecords</c> or <c>DiscardRecords</c> only after an exception has told it to.
/// </summary>
/// <param name="shop">The context.</param>
/// <param name="faults">Its interceptors.</param>
/// <param name="seed">Decides all steps.</param>
/// <param name="firstId">The first of <see cref="IdsPerRun"/> numbers for accounts and units.</param>
internal sealed class Application(Shop shop, Faults faults, int seed, long firstId)
{
    internal const int IdsPerRun = 1000;

    private const int StepsMax = 14;

    private readonly Random _random = new(seed);

    /// <summary>The units that the application still wants, and whose records are not saved.</summary>
    private readonly List<Unit> _wanted = [];
    private long _nextId = firstId + 2;
    private long? _savepoint;
    private bool _hadRecordsAtSavepoint;
    private IDbContextTransaction? _transaction;

    /// <summary>True from a failure or a rollback until a save has succeeded.</summary>
    private bool _mayBeAmbiguous;

    /// <summary>True if the context may track a record that the application no longer wants.</summary>
    private bool _hasUnwantedRecord;

    /// <summary>True once a record may have been discarded, cleared or rolled back.</summary>
    private bool _hasDropped;

    /// <summary>True if the application has discarded events, which <c>KeepRecords</c> would give up.</summary>
    private bool _lacksEvents;
    private bool _hadRecordsAtBegin;

    /// <summary>True if a rollback may have removed a saved record, which <c>Clear</c> does not always drop.</summary>
    private bool _hasUndoneRecord;

    private enum Change
    {
        Insert,
        Update,
        Statement,
    }

    internal List<string> Steps { get; } = [];

    /// <summary>True if a record was added after the last save, and outside a transaction that has ended.</summary>
    internal bool HasForgottenRecord { get; private set; }

    /// <summary>False if the context certainly has no unsaved record.</summary>
    internal bool MayHaveRecords => _wanted.Count > 0 || _hasUnwantedRecord;

    internal async Task RunAsync()
    {
        (faults.Next, var usesStrategy) = (Fault.None, _random.Next(3) == 0);
        faults.Events.Clear();
        shop.AddRange(new Account { Id = firstId }, new Account { Id = firstId + 1 });
        await shop.SaveChangesAsync();

        // A retrying strategy allows explicit transactions only inside its own delegate, where it does not nest.
        await (
            usesStrategy
                ? RunStepsAsync(true)
                : shop.Database.CreateExecutionStrategy().ExecuteAsync(() => RunStepsAsync(false))
        );
    }

    private async Task RunStepsAsync(bool usesStrategy)
    {
        for (var steps = _random.Next(1, StepsMax); steps > 0; steps--)
        {
            await (
                (_random.Next(20), _transaction) switch
                {
                    (< 7, _) => AddAsync(),
                    (< 13, _) => SaveOrFailAsync(usesStrategy),
                    (13, _) => ClearAsync(),
                    (_, null) when usesStrategy => RetryTransactionAsync(),
                    (14, null) when Scene.HasServer => UseScopeAsync(),
                    (_, null) => BeginAsync(),
                    (< 16, _) => CommitAsync(),
                    (16, _) => RollBackAsync(),
                    _ => UseSavepointAsync(),
                }
            );
        }

        if (_random.Next(3) > 0)
            await SaveAsync();
        if (_transaction is not null)
            await (_random.Next(4) > 0 ? CommitAsync() : RollBackAsync());
    }

    private async Task AddAsync()
    {
        var change = (Change)_random.Next(_transaction is null ? 2 : 3);
        var unit = new Unit(_nextId++, change, IsEvent: change != Change.Statement && _random.Next(4) == 0);
        Steps.Add($"add {unit}{(unit.IsEvent ? " as an event" : "")}");
        _wanted.Add(unit);
        await ApplyAsync(unit);
        if (unit.IsEvent)
            faults.Events.Enqueue(unit.Id);
        else
            await AddRecordAsync(unit);
    }

    private async Task ApplyAsync(Unit unit)
    {
        var entry = $"{unit.Id},";
        if (unit.Change == Change.Insert)
        {
            shop.Add(new Account { Id = unit.Id, Entries = entry });
        }
        else if (unit.Change == Change.Update)
        {
            var account = await shop.Accounts.FindAsync(firstId);
            (account!.Entries, account.Version) = (account.Entries + entry, Guid.NewGuid());
        }
        else
        {
            await shop
                .Accounts.Where(each => each.Id == firstId + 1)
                .ExecuteUpdateAsync(set => set.SetProperty(each => each.Entries, each => each.Entries + entry));
        }
    }

    private async Task AddRecordAsync(Unit unit)
    {
        try
        {
            await Faults.AddRecordAsync(shop, unit.Id);
            HasForgottenRecord = true;
        }
        catch (InvalidOperationException e)
        {
            await ResolveAsync(e);
        }
    }

    private async Task SaveOrFailAsync(bool usesStrategy)
    {
        var fault = (Fault)_random.Next(5);
        if (fault == Fault.Transient && !usesStrategy)
            fault = Fault.Statement;
        if (fault == Fault.None && _random.Next(2) == 0)
        {
            Steps.Add("another writer changes the account");
            await shop
                .Accounts.Where(each => each.Id == firstId)
                .ExecuteUpdateAsync(static set => set.SetProperty(each => each.Version, Guid.NewGuid()));
        }

        // A validation precedes the outbox's check of the events that the save has collected.
        var staysAmbiguous = _mayBeAmbiguous && fault == Fault.Validation;
        if (await TrySaveAsync(fault) is not { } failure)
            return;
        if (failure is not DbUpdateConcurrencyException && _random.Next(3) == 0)
        {
            _mayBeAmbiguous = staysAmbiguous; // A plain retry must work.
            await SaveAsync();
        }
        else
        {
            await ReactAsync(static _ => true);
        }
    }

    /// <summary>Saves without an injected fault, and repeats the updates after a conflict.</summary>
    private async Task SaveAsync()
    {
        while (await TrySaveAsync(Fault.None) is { } failure)
        {
            Assert.IsType<DbUpdateConcurrencyException>(failure);
            if (!_wanted.Exists(static unit => unit.Change == Change.Update))
                await ReloadVersionAsync();
            await WithdrawAsync(static unit => unit.Change == Change.Update, repeats: true);
        }
    }

    /// <summary>Gives up a new version that no unit needs. The outbox cannot tell that from a unit's change.</summary>
    private async Task ReloadVersionAsync()
    {
        Steps.Add("reload the version");
        await shop.Entry((await shop.Accounts.FindAsync(firstId))!).ReloadAsync();
    }

    private async Task<Exception?> TrySaveAsync(Fault fault)
    {
        Assert.True(Steps.Count < 20 * StepsMax, "The application follows the advice, and still cannot save.");

        // A synchronous save has no token.
        var isAsync = fault is Fault.Cancellation || _random.Next(3) > 0;
        Steps.Add($"save{(isAsync ? "" : " synchronously")}, fault {fault}");
        try
        {
            faults.Next = fault;
            _ = isAsync ? await shop.SaveChangesAsync() : SaveSynchronously();
            _wanted.Clear();
            _hasUndoneRecord = false;
            (_mayBeAmbiguous, _hasUnwantedRecord, _lacksEvents, HasForgottenRecord) = (false, false, false, false);
            return null;
        }
        catch (InvalidOperationException e)
        {
            await ResolveAsync(e);
            return await TrySaveAsync(fault);
        }
        catch (Exception e) when (e is DbUpdateException or OperationCanceledException or FormatException)
        {
            Steps.Add($"catch {e.GetType().Name}");
            (_mayBeAmbiguous, HasForgottenRecord) = (true, false);
            return e;
        }
        finally
        {
            faults.Next = Fault.None;
        }
    }

    private int SaveSynchronously() => shop.SaveChanges();

    /// <summary>Follows the advice of the outbox's exception, with what only the application knows.</summary>
    private async Task ResolveAsync(InvalidOperationException error)
    {
        if (error.Message.Contains("Call ChangeTracker.Clear()", StringComparison.Ordinal))
        {
            Assert.True(_hasDropped, $"Nothing was dropped: {error}");
            await ClearAsync();
            return;
        }

        Assert.True(_mayBeAmbiguous, $"Nothing was ambiguous: {error}");
        (var keeps, _hasUnwantedRecord) = (!_hasUnwantedRecord && !_lacksEvents && _random.Next(2) == 0, false);
        Steps.Add(keeps ? "keep the records" : "discard the records, and add the wanted ones");
        _mayBeAmbiguous = false;
        if (keeps)
        {
            shop.KeepRecords();
            return;
        }

        shop.DiscardRecords();
        (_hasDropped, _lacksEvents) = (true, _wanted.Exists(static unit => unit.IsEvent));
        await AddWantedRecordsAsync();
    }

    /// <summary>The application cannot raise an event again that the interceptor has taken.</summary>
    private async Task AddWantedRecordsAsync()
    {
        var units = _wanted.FindAll(static unit => !unit.IsEvent);
        HasForgottenRecord = units.Count > 0;
        foreach (var unit in units)
            await Faults.AddRecordAsync(shop, unit.Id);
    }

    /// <summary>
    /// Handles a failure or a rollback: gives up some tracked changes, repeats them, or does nothing.
    /// </summary>
    private Task ReactAsync(Predicate<Unit> isAffected)
    {
        var change = (Change)_random.Next(3);
        var isPartial = _wanted.Exists(unit => unit.Change == Change.Update && !isAffected(unit));
        return change == Change.Statement || (change == Change.Update && isPartial)
            ? Task.CompletedTask
            : WithdrawAsync(unit => unit.Change == change && isAffected(unit), repeats: _random.Next(2) == 0);
    }

    private async Task WithdrawAsync(Predicate<Unit> selects, bool repeats)
    {
        var units = _wanted.FindAll(selects);
        Steps.Add($"{(repeats ? "reload and repeat" : "withdraw")} {string.Join(", ", units)}");
        foreach (var unit in units)
        {
            var entry = shop.Entry((await shop.Accounts.FindAsync(unit.Change == Change.Update ? firstId : unit.Id))!);
            if (unit.Change != Change.Update)
            {
                entry.State = EntityState.Detached;
                continue;
            }

            await entry.ReloadAsync();
            if (_random.Next(2) == 0)
                entry.Entity.Version = Guid.NewGuid();
        }

        Forget(selects);
        foreach (var unit in repeats ? units.ConvertAll(static each => each with { IsEvent = false }) : [])
        {
            _wanted.Add(unit);
            await ApplyAsync(unit);
            await AddRecordAsync(unit);
        }
    }

    private void Forget(Predicate<Unit> selects)
    {
        _hasUnwantedRecord |= _wanted.RemoveAll(selects) > 0;
        var events = faults.Events.Where(id => _wanted.Exists(unit => unit.Id == id)).ToList();
        faults.Events.Clear();
        events.ForEach(faults.Events.Enqueue);
    }

    private Task ClearAsync()
    {
        Steps.Add("clear");
        shop.ChangeTracker.Clear();
        Forget(static unit => unit.Change != Change.Statement);
        (_mayBeAmbiguous, _hasUnwantedRecord, _hasDropped) = (_hasUndoneRecord, _hasUndoneRecord, true);
        return AddWantedRecordsAsync();
    }

    private async Task BeginAsync()
    {
        Steps.Add("begin");
        _hadRecordsAtBegin = MayHaveRecords;
        _transaction = await shop.Database.BeginTransactionAsync();
    }

    private async Task CommitAsync()
    {
        Steps.Add("commit");
        try
        {
            await _transaction!.CommitAsync();
        }
        catch (InvalidOperationException) when (MayHaveRecords || _hasDropped)
        {
            await SaveAsync();
            shop.DiscardRecords();
            await _transaction!.CommitAsync();
        }

        await EndTransactionAsync();
    }

    private async Task RollBackAsync()
    {
        var isExplicit = _random.Next(2) == 0;
        Steps.Add(isExplicit ? "roll back" : "dispose the transaction");
        if (isExplicit)
            await _transaction!.RollbackAsync();
        await EndTransactionAsync();
        NoteUndoneRecords();
        await HandleRollbackAsync(static _ => true);
    }

    private async Task EndTransactionAsync()
    {
        await _transaction!.DisposeAsync();
        (_transaction, _savepoint) = (null, null);
    }

    private Task HandleRollbackAsync(Predicate<Unit> isAffected)
    {
        (_mayBeAmbiguous, _hasDropped, HasForgottenRecord) = (true, true, false);
        Forget(unit => unit.Change == Change.Statement && isAffected(unit));
        return ReactAsync(isAffected);
    }

    private async Task UseSavepointAsync()
    {
        if (_savepoint is { } first)
        {
            Steps.Add("roll back to the savepoint");
            await _transaction!.RollbackToSavepointAsync("s");

            // A record from before the savepoint returns if it was saved, unlike its unit's tracked change.
            _hasUnwantedRecord |= _hadRecordsAtSavepoint;
            await HandleRollbackAsync(unit => unit.Id >= first);
            return;
        }

        // The rollback of a later save would separate a statement from its record.
        if (_wanted.Exists(static unit => unit.Change == Change.Statement))
            await SaveAsync();
        Steps.Add("create a savepoint");
        await _transaction!.CreateSavepointAsync("s");
        (_savepoint, _hadRecordsAtSavepoint) = (_nextId, MayHaveRecords);
    }

    /// <summary>
    /// The strategy repeats a delegate that begins a transaction, and runs a statement with its record.
    /// </summary>
    private Task RetryTransactionAsync()
    {
        var (unit, attempts) = (new Unit(_nextId++, Change.Statement), 0);
        return shop
            .Database.CreateExecutionStrategy()
            .ExecuteAsync(async () =>
            {
                await BeginAsync();
                Steps.Add($"add {unit} in a strategy");
                _wanted.Add(unit);
                await ApplyAsync(unit);
                await AddRecordAsync(unit);
                if (++attempts > 1)
                {
                    await SaveAsync();
                    await CommitAsync();
                    return;
                }

                if (_random.Next(2) == 0)
                    await TrySaveAsync(Fault.Statement);
                await RollBackAsync();
                throw new TimeoutException();
            });
    }

    private async Task UseScopeAsync()
    {
        var (first, completes, hasFailed) = (_nextId, _random.Next(2) == 0, false);
        try
        {
            using var scope = new TransactionScope(TransactionScopeAsyncFlowOption.Enabled);
            Steps.Add($"begin a scope that {(completes ? "completes" : "fails")}");
            _hadRecordsAtBegin = MayHaveRecords;
            await AddAsync();
            hasFailed = _random.Next(2) == 0 && await TrySaveAsync(Fault.None) is not null;
            if (completes)
                scope.Complete();
        }
        catch (TransactionAbortedException) when (hasFailed)
        {
            completes = false;
        }

        if (completes)
            return;
        NoteUndoneRecords();
        await HandleRollbackAsync(unit => unit.Id >= first);
    }

    /// <summary>A record from before a transaction returns if it was saved, unlike its unit's tracked change.</summary>
    private void NoteUndoneRecords()
    {
        _hasUndoneRecord |= _hadRecordsAtBegin;
        _hasUnwantedRecord |= _hadRecordsAtBegin;
    }

    private sealed record Unit(long Id, Change Change, bool IsEvent = false)
    {
        public override string ToString() => $"{Change} {Id % IdsPerRun}";
    }
}
