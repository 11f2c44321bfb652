using System.ComponentModel;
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
        var customer = modelBuilder.Entity<Customer>();
        customer.Property(static each => each.Version).IsConcurrencyToken();
        customer.ComplexProperty(static each => each.Progress);
        customer.OwnsOne(static each => each.Address);
        modelBuilder.Entity<Gauge>().HasChangeTrackingStrategy(ChangeTrackingStrategy.ChangingAndChangedNotifications);
        modelBuilder.AddOutboxTables().AddInboxTable();
    }
}

/// <summary>A row that shows one execution of a handler.</summary>
internal sealed class Effect
{
    public int Id { get; set; }

    public required string Text { get; set; }

    public DateTime? At { get; set; }
}

/// <summary>A row with a concurrency token.</summary>
internal sealed class Account
{
    public long Id { get; set; }

    public string Entries { get; set; } = "";

    public Guid Version { get; set; }
}

/// <summary>An aggregate, whose parts a reload leaves as they are.</summary>
internal sealed class Customer
{
    public int Id { get; set; }

    public int Version { get; set; }

    public Address Address { get; set; } = new();

    public List<Contact> Contacts { get; } = [];

    public Progress Progress { get; set; } = new("new", 0);
}

internal sealed record Progress(string Stage, int Step);

internal sealed class Address
{
    public string City { get; set; } = "Oslo";
}

internal sealed class Contact
{
    public int Id { get; set; }
}

/// <summary>A row whose original values EF Core does not store.</summary>
internal sealed class Gauge : INotifyPropertyChanging, INotifyPropertyChanged
{
    public event PropertyChangingEventHandler? PropertyChanging;

    public event PropertyChangedEventHandler? PropertyChanged;

    public int Id { get; set; }

    public int Level
    {
        get;
        set
        {
            PropertyChanging?.Invoke(this, new(nameof(Level)));
            field = value;
            PropertyChanged?.Invoke(this, new(nameof(Level)));
        }
    }
}
