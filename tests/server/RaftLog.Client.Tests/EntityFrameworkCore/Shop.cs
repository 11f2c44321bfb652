using Microsoft.EntityFrameworkCore;
using RaftLog.Client.EntityFrameworkCore;

namespace RaftLog.Client.Tests.EntityFrameworkCore;

internal class Shop(DbContextOptions<Shop> options) : DbContext(options)
{
    internal DbSet<Effect> Effects => Set<Effect>();

    internal DbSet<Account> Accounts => Set<Account>();

    protected override void OnModelCreating(ModelBuilder modelBuilder)
    {
        modelBuilder.Entity<Effect>();
        var account = modelBuilder.Entity<Account>();
        account.Property(static each => each.Id).ValueGeneratedNever();
        account.Property(static each => each.Version).IsConcurrencyToken();
        modelBuilder.AddOutboxTables().AddInboxTable();
    }
}

/// <summary>A row that shows one execution of a handler.</summary>
internal sealed class Effect
{
    public int Id { get; set; }

    public required string Text { get; set; }
}

/// <summary>A row with a concurrency token.</summary>
internal sealed class Account
{
    public long Id { get; set; }

    public string Entries { get; set; } = "";

    public Guid Version { get; set; }
}
